{{- include "decant.check" . }}
{{- if and .Values.cdi.enabled (eq (toString .Values.catalogue.enabled) "false") }}
  {{- fail "cdi.enabled needs the DataSource CRD. Remove catalogue.enabled=false" }}
{{- end }}
{{- if .Values.catalogue.enabled }}
  {{- with include "decant.foreignCdiCrd" . }}
    {{- fail (printf "catalogue.enabled is for clusters without CDI, and CRD %s is not Decant's. Remove the value: Clones can use CDI's DataSources without it" .) }}
  {{- end }}
{{- end }}
{{- if or .Values.catalogue.enabled .Values.cdi.enabled }}
{{- include "decant.objects" (dict "root" . "file" "catalogue/roles/roles.yaml") }}
{{- end }}
