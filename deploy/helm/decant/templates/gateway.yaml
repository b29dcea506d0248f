{{- include "decant.check" . }}
{{- if .Values.gateway.enabled }}
{{ include "decant.workload" (dict "root" . "file" "gateway/deployment.yaml" "values" .Values.gateway) }}
{{- include "decant.objects" (dict "root" . "file" "rbac/gateway.yaml") }}
{{- $skip := list }}
{{- if not .Values.networkPolicy.enabled }}{{ $skip = append $skip "NetworkPolicy" }}{{ end }}
{{- if not .Values.gateway.podDisruptionBudget.enabled }}{{ $skip = append $skip "PodDisruptionBudget" }}{{ end }}
{{- range $file := list "service" "operations" }}
{{- include "decant.objects" (dict "root" $ "file" (printf "gateway/%s.yaml" $file) "skip" $skip) }}
{{- end }}
{{- if .Values.gateway.ingress.enabled }}
{{- include "decant.objects" (dict "root" $ "file" "optional/gateway-ingress.yaml") }}
{{- end }}
{{- end }}
