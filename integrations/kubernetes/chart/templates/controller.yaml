{{- $name := printf "%s-controller" .Release.Name }}
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: csi.troupe.io}
spec:
  attachRequired: false
  # A claim is open to all users. Changing the group of all its files at each start of a pod could take hours.
  fsGroupPolicy: None
{{- range $i, $volume := .Values.volumes }}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ $.Release.Name }}{{ if $i }}-{{ $volume }}{{ end }}
provisioner: csi.troupe.io
parameters: {volume: {{ quote $volume }}}
allowVolumeExpansion: true
reclaimPolicy: {{ $.Values.reclaimPolicy }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ $name }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: {{ $name }}}
rules:
  - {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, delete, patch, update]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update]}
  - {apiGroups: [""], resources: [persistentvolumeclaims/status], verbs: [patch]}
  - {apiGroups: [""], resources: [events], verbs: [list, watch, create, update, patch]}
  - {apiGroups: [storage.k8s.io], resources: [storageclasses, volumeattributesclasses], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ $name }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: {{ $name }}}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ include "troupe.keySecret" . | quote }}], verbs: [get, patch]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: {{ $name }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ $name }}}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- include "troupe.labels" (list . "controller") | nindent 6 }}
  template:
    metadata:
      labels: {{- include "troupe.labels" (list . "controller") | nindent 8 }}
    spec:
      {{- include "troupe.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      containers:
        - name: driver
          {{- include "troupe.image" . | nindent 10 }}
          {{- include "troupe.unprivileged" . | nindent 10 }}
          env: {{- include "troupe.env" . | nindent 12 }}
          # The cluster may still be starting, and Kubernetes would wait up to five minutes between attempts.
          command: [sh, -c, 'trap exit TERM; while :; do troupe "$@" & wait $!; sleep 5; done', sh]
          args:
            - csi
            - controller
            - --node={{ include "troupe.nodes" . }}
            - --key-secret={{ include "troupe.keySecret" . }}
            {{- range .Values.volumes }}
            - --volume={{ . }}
            {{- end }}
            {{- if not .Values.nodes }}
            - -Dtroupe.volume.replicas=3
            - -Dtroupe.volume.metadata-replicas=3
            {{- end }}
            {{- include "troupe.settings" . | indent 12 }}
          readinessProbe:
            exec: {command: [test, -S, /csi/csi.sock]}
            periodSeconds: 3
          resources: {requests: {memory: 256Mi}, limits: {memory: 1Gi}}
          volumeMounts: [{name: socket, mountPath: /csi}]
        - name: provisioner
          image: {{ quote .Values.driver.provisionerImage }}
          {{- include "troupe.unprivileged" . | nindent 10 }}
          args: [--csi-address=/csi/csi.sock, --timeout=2m, --leader-election]
          volumeMounts: [{name: socket, mountPath: /csi}]
        - name: resizer
          image: {{ quote .Values.driver.resizerImage }}
          {{- include "troupe.unprivileged" . | nindent 10 }}
          args: [--csi-address=/csi/csi.sock, --timeout=2m, --leader-election, --handle-volume-inuse-error=false]
          volumeMounts: [{name: socket, mountPath: /csi}]
      volumes: [{name: socket, emptyDir: {}}]
