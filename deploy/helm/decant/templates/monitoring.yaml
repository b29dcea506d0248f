{{- include "decant.check" . }}
{{- if .Values.monitoring.enabled }}
{{- $manual := .Values.monitoring.manualUrl | default "deploy/docs" | trimSuffix "/" }}
{{- $files := list "podmonitor" "rules" }}
{{- if .Values.monitoring.namedMetrics }}{{ $files = append $files "named-metrics" }}{{ end }}
{{- range $files }}
{{- include "decant.objects" (dict "root" $ "file" (printf "monitoring/%s.yaml" .)) | replace "runbook_url: deploy/docs" (print "runbook_url: " $manual) }}
{{- end }}
{{- end }}
