# The mounts have their own pods, so that the open files of other pods survive a restart of the driver.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: {{ .Release.Name }}-mount}
spec:
  # Replacing this pod ends the mounts of its machine, so only you may do that, after a drain.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {{- include "troupe.labels" (list . "mount") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "troupe.labels" (list . "mount") | nindent 8 }}
    spec:
      {{- include "troupe.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      priorityClassName: system-node-critical
      terminationGracePeriodSeconds: 120
      nodeSelector: {{ toJson .Values.driver.nodeSelector }}
      tolerations: {{ toJson .Values.driver.tolerations }}
      containers:
        {{- range .Values.volumes }}
        - name: {{ quote . }}
          {{- include "troupe.image" $ | nindent 10 }}
          securityContext: {privileged: true, runAsUser: 0, runAsGroup: 0}
          env: {{- include "troupe.env" $ | nindent 12 }}
          command:
            - bash
            - -c
            - {{ $.Files.Get "files/keep-mounted" | quote }}
            - keep-mounted
          args:
            - {{ quote . }}
            - /mounts/{{ . }}
            - --node={{ include "troupe.nodes" $ }}
            - --key=/key/key.pem
            - -Dtroupe.stream.directory=/buffers
            {{- include "troupe.settings" $ | indent 12 }}
          readinessProbe:
            exec: {command: [mountpoint, -q, /mounts/{{ . }}]}
            periodSeconds: 5
            timeoutSeconds: 5
          resources: {requests: {memory: {{ $.Values.driver.mountMemory }}}}
          volumeMounts:
            - {name: mounts, mountPath: /mounts, mountPropagation: Bidirectional}
            - {name: buffers, mountPath: /buffers}
            - {name: key, mountPath: /key, readOnly: true}
        {{- end }}
      volumes:
        - {name: mounts, hostPath: {path: {{ include "troupe.pluginDirectory" . }}/mounts, type: DirectoryOrCreate}}
        # The next pod sends the changes that a killed one has buffered.
        - {name: buffers, hostPath: {path: /dev/shm/csi.troupe.io, type: DirectoryOrCreate}}
        - {name: key, secret: {secretName: {{ include "troupe.keySecret" . | quote }}, defaultMode: 0400}}
