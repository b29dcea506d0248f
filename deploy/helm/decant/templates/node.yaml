{{- include "decant.check" . }}
{{- if .Values.node.enabled }}
{{- $values := deepCopy .Values.node }}
{{- include "decant.shareAddressRules" (dict "values" $values "other" .Values.worker) }}
{{ include "decant.workload" (dict "root" . "file" "node/daemonset.yaml" "values" $values "proxies" true) }}
{{- end }}
