{{- if not .Values.nodes }}
{{- $name := printf "%s-server" .Release.Name }}
{{- /* The first server fills these Secrets. */}}
{{- range list "authority" "key" }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $.Release.Name }}-{{ . }}
  annotations: {helm.sh/resource-policy: keep}
---
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ $name }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: {{ $name }}}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ .Release.Name }}-authority, {{ .Release.Name }}-key]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: {{ $name }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}}]
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}}
spec:
  clusterIP: None
  # The servers become ready only after they have found each other.
  publishNotReadyAddresses: true
  selector: {{- include "troupe.labels" (list . "server") | nindent 4 }}
  ports: [{name: troupe, port: 2551}, {name: metrics, port: 9100}]
---
{{- if .Values.s3.enabled }}
apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}-s3}
spec:
  selector: {{- include "troupe.labels" (list . "server") | nindent 4 }}
  ports: [{name: s3, port: 9000}]
---
{{- end }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ $name }}}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "troupe.labels" (list . "server") | nindent 6 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.servers.count }}
  # The first server needs the others. An update still replaces one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels: {{- include "troupe.labels" (list . "server") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "troupe.labels" (list . "server") | nindent 8 }}
    spec:
      {{- include "troupe.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      terminationGracePeriodSeconds: 60
      securityContext: {fsGroup: 10001, fsGroupChangePolicy: OnRootMismatch}
      nodeSelector: {{ toJson .Values.servers.nodeSelector }}
      tolerations: {{ toJson .Values.servers.tolerations }}
      {{- if .Values.servers.spread }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "troupe.labels" (list . "server") | nindent 18 }}
      {{- end }}
      initContainers:
        - name: bootstrap
          {{- include "troupe.image" . | nindent 10 }}
          {{- include "troupe.unprivileged" . | nindent 10 }}
          args:
            - csi
            - bootstrap
            - --data=/data/node
            - --ca={{ .Release.Name }}-authority
            - --key-secret={{ .Release.Name }}-key
            {{- include "troupe.settings" . | indent 12 }}
          volumeMounts: [{name: data, mountPath: /data}]
      containers:
        - name: server
          {{- include "troupe.image" . | nindent 10 }}
          {{- include "troupe.unprivileged" . | nindent 10 }}
          env:
            {{- include "troupe.env" . | nindent 12 }}
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: DOMAIN, value: {{ include "troupe.domain" . }}}
            - {name: ROLES, value: "mrc,osd{{ if .Values.s3.enabled }},gateway{{ end }}"}
          command: [sh, -c, {{ .Files.Get "files/run-server" | quote }}, run-server]
          args:
            {{- if .Values.s3.enabled }}
            - --s3=0.0.0.0:9000
            {{- if .Values.s3.tlsSecret }}
            - -Dtroupe.s3.certificate=/s3/s3.pem
            {{- end }}
            {{- end }}
            - -Dtroupe.directory.replicas=3
            - -Dtroupe.node.zone=$(MACHINE)
            - -Dtroupe.node.metrics=0.0.0.0:9100
            - -Dtroupe.node.join-timeout=10m
            {{- include "troupe.settings" . | indent 12 }}
          ports: [{name: troupe, containerPort: 2551}, {name: metrics, containerPort: 9100}]
          # Ready means that the node's replicas are up to date. A node exits by itself if it cannot continue.
          readinessProbe:
            httpGet: {path: /ready, port: metrics}
            periodSeconds: 3
            timeoutSeconds: 10
          resources:
            requests: {memory: {{ .Values.servers.memory }}}
            limits: {memory: {{ .Values.servers.memory }}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: shm, mountPath: /dev/shm}
            {{- if .Values.s3.tlsSecret }}
            - {name: s3, mountPath: /s3, readOnly: true}
            {{- end }}
      volumes:
        - {name: shm, emptyDir: {medium: Memory, sizeLimit: 1Gi}}
        {{- if .Values.s3.tlsSecret }}
        - {name: s3, secret: {secretName: {{ .Values.s3.tlsSecret | quote }}}}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.servers.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.servers.size }}}}
{{- end }}
