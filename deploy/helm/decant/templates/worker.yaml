{{- include "decant.check" . }}
{{- if .Values.worker.enabled }}
{{- $values := deepCopy .Values.worker }}
{{- include "decant.shareAddressRules" (dict "values" $values "other" .Values.node) }}
{{- with $values.guardResources }}
{{- $_ := set $values "podAnnotations" (merge (dict "populator.cdi.kubevirt.io/guard-resources" (toJson .)) ($values.podAnnotations | default dict)) }}
{{- end }}
{{ include "decant.workload" (dict "root" . "file" "worker/podtemplate.yaml" "values" $values "proxies" true) }}
{{- end }}
{{- if .Values.worker.drainsWait }}
{{- include "decant.objects" (dict "root" $ "file" "optional/drains-wait.yaml") }}
{{- end }}
