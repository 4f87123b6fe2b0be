apiVersion: apps/v1
kind: DaemonSet
metadata: {name: {{ .Release.Name }}-node}
spec:
  selector:
    matchLabels: {{- include "troupe.labels" (list . "node") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "troupe.labels" (list . "node") | nindent 8 }}
    spec:
      {{- include "troupe.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      priorityClassName: system-node-critical
      nodeSelector: {{ toJson .Values.driver.nodeSelector }}
      tolerations: {{ toJson .Values.driver.tolerations }}
      containers:
        - name: driver
          {{- include "troupe.image" . | nindent 10 }}
          securityContext: {privileged: true, runAsUser: 0, runAsGroup: 0}
          env: [{name: MACHINE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
          args: [csi, node, --name=$(MACHINE), --mounts=/mounts]
          readinessProbe:
            exec: {command: [test, -S, /csi/csi.sock]}
            periodSeconds: 3
          resources: {requests: {memory: 128Mi}, limits: {memory: 512Mi}}
          volumeMounts:
            - {name: socket, mountPath: /csi}
            - {name: mounts, mountPath: /mounts, mountPropagation: HostToContainer}
            - {name: pods, mountPath: {{ .Values.driver.kubeletDirectory }}/pods, mountPropagation: Bidirectional}
        - name: registrar
          image: {{ quote .Values.driver.registrarImage }}
          securityContext: {runAsUser: 0}
          args:
            - --csi-address=/csi/csi.sock
            - --kubelet-registration-path={{ include "troupe.pluginDirectory" . }}/socket/csi.sock
          volumeMounts: [{name: socket, mountPath: /csi}, {name: registration, mountPath: /registration}]
      volumes:
        - {name: socket, hostPath: {path: {{ include "troupe.pluginDirectory" . }}/socket, type: DirectoryOrCreate}}
        - {name: mounts, hostPath: {path: {{ include "troupe.pluginDirectory" . }}/mounts, type: DirectoryOrCreate}}
        - {name: pods, hostPath: {path: {{ .Values.driver.kubeletDirectory }}/pods, type: Directory}}
        - {name: registration, hostPath: {path: {{ .Values.driver.kubeletDirectory }}/plugins_registry, type: Directory}}
