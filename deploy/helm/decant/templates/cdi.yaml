{{- include "decant.check" . }}
{{- if .Values.cdi.enabled }}
{{- with include "decant.foreignCdiCrd" . }}
  {{- fail (printf "cdi.enabled is for clusters without CDI, and CRD %s is not Decant's: set it to false, or move from CDI first" .) }}
{{- end }}
{{- $files := list "admission" "roles" }}
{{- if .Values.gateway.enabled }}
  {{- $files = concat $files (list "virtctl/admission" "virtctl/service" "virtctl/roles" "virtctl/apiservice" "virtctl/webhook") }}
{{- end }}
{{- range $files }}
{{- include "decant.objects" (dict "root" $ "file" (printf "cdi/%s.yaml" .)) }}
{{- end }}
{{- end }}
