{{- define "troupe.labels" -}}
app.kubernetes.io/name: troupe
app.kubernetes.io/instance: {{ (index . 0).Release.Name }}
app.kubernetes.io/component: {{ index . 1 }}
{{- end }}

{{- define "troupe.keySecret" -}}
{{ .Values.keySecret | default (printf "%s-key" .Release.Name) }}
{{- end }}

{{/* The domain of the servers' names. A node answers to one name, so all pods must use the same. */}}
{{- define "troupe.domain" -}}
{{ .Release.Name }}-server.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "troupe.nodes" -}}
{{- if .Values.nodes }}{{ join "," .Values.nodes }}
{{- else }}{{ range $i := until 3 }}{{ if $i }},{{ end }}{{ $.Release.Name }}-server-{{ $i }}.{{ include "troupe.domain" $ }}{{ end }}
{{- end }}
{{- end }}

{{/* The last arguments of every troupe command. */}}
{{- define "troupe.settings" -}}
{{- range $key, $value := .Values.settings }}
- {{ printf "-D%s=%s" $key (kindIs "float64" $value | ternary (int64 $value | toString) (toString $value)) | quote }}
{{- end }}
{{- end }}

{{- define "troupe.image" -}}
image: {{ .Values.image | quote }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
{{- end }}

{{/* A server gets a new address with each pod, and a JVM would cache the old one for 30 s. */}}
{{- define "troupe.env" -}}
- {name: TROUPE_JAVA_OPTS, value: -Dsun.net.inetaddr.ttl=2 -Dsun.net.inetaddr.negative.ttl=1}
{{- end }}

{{- define "troupe.unprivileged" -}}
securityContext:
  runAsUser: 10001
  runAsGroup: 10001
  runAsNonRoot: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "troupe.pod" -}}
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
{{- end }}

{{- define "troupe.pluginDirectory" -}}
{{ .Values.driver.kubeletDirectory }}/plugins/csi.troupe.io
{{- end }}
