{{- include "decant.check" . }}
{{- if .Values.vmexport.enabled }}
{{- range list "admission" "roles" "virtualmachineexports" }}
{{- include "decant.objects" (dict "root" $ "file" (printf "vmexport/%s.yaml" .)) }}
{{- end }}
{{- end }}
