{{- if .Values.console.enabled }}
# The console listens on loopback, so only kubectl port-forward reaches it.
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ .Release.Name }}-console}
spec:
  replicas: 1
  selector:
    matchLabels: {{- include "troupe.labels" (list . "console") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "troupe.labels" (list . "console") | nindent 8 }}
    spec:
      {{- include "troupe.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      containers:
        - name: console
          {{- include "troupe.image" . | nindent 10 }}
          {{- include "troupe.unprivileged" . | nindent 10 }}
          env: {{- include "troupe.env" . | nindent 12 }}
          args:
            - console
            - --node={{ include "troupe.nodes" . }}
            - --key=/key/key.pem
            {{- include "troupe.settings" . | indent 12 }}
          resources: {requests: {memory: 256Mi}, limits: {memory: 1Gi}}
          volumeMounts: [{name: key, mountPath: /key, readOnly: true}]
      volumes: [{name: key, secret: {secretName: {{ include "troupe.keySecret" . | quote }}}}]
{{- end }}
