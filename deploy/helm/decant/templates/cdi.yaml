{{- include "decant.check" . }}
{{- if .Values.cdi.enabled }}
{{- /* Whose a CRD is: as in populator/runtime/crd_owner.c. */}}
{{- range $name := list "cdis.cdi.kubevirt.io" "datavolumes.cdi.kubevirt.io" }}
  {{- with lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $name }}
    {{- $labels := .metadata.labels | default dict }}
    {{- $ours := has "decant" (values (pick $labels "populator.cdi.kubevirt.io/served-by" "app.kubernetes.io/part-of")) }}
    {{- $theirs := pick $labels "operator.cdi.kubevirt.io/createVersion" "operator.cdi.kubevirt.io/updateVersion" "cdi.kubevirt.io" }}
    {{- if or $theirs (not $ours) }}
      {{- fail (printf "cdi.enabled is for clusters without CDI, and CRD %s is not Decant's: set it to false, or move from CDI first" $name) }}
    {{- end }}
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
