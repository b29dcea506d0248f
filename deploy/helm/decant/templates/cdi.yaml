{{- include "decant.check" . }}
{{- if .Values.cdi.enabled }}
{{- range $name := list "cdis.cdi.kubevirt.io" "datavolumes.cdi.kubevirt.io" }}
  {{- if include "decant.isForeignCrd" (lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $name) }}
    {{- fail (printf "cdi.enabled is for clusters without CDI, and CRD %s is not Decant's: set it to false, or move from CDI first" $name) }}
  {{- end }}
{{- end }}
{{- $files := list "admission" "roles" }}
{{- if .Values.gateway.enabled }}
  {{- $files = concat $files (list "virtctl/admission" "virtctl/service" "virtctl/roles" "virtctl/apiservice" "virtctl/webhook") }}
{{- end }}
{{- range $files }}
{{- include "decant.objects" (dict "root" $ "file" (printf "cdi/%s.yaml" .)) }}
{{- end }}
{{- end }}
