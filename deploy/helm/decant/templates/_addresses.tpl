{{/* decant.addressRules: the address rules in the values of node or worker, each as --OPTION=CIDR, in JSON. */}}
{{- define "decant.addressRules" -}}
{{- $rules := list -}}
{{- $previous := "" -}}
{{- range .extraArgs -}}
  {{- $option := hasPrefix "--" . | ternary . (printf "%s=%s" $previous .) -}}
  {{- if regexMatch "^--(deny|allow)-address=" $option }}{{ $rules = append $rules $option }}{{ end -}}
  {{- $previous = . -}}
{{- end -}}
{{- toJson $rules -}}
{{- end -}}

{{/*
decant.shareAddressRules: if only the other one of node and worker denies addresses, adds its rules to these values.
Users choose between the two by their StorageClass, and could otherwise avoid the rules. (dict "values" MAP "other" MAP)
*/}}
{{- define "decant.shareAddressRules" -}}
{{- $rules := include "decant.addressRules" .other -}}
{{- if and .other.enabled (contains "--deny-" $rules) (not (contains "--deny-" (include "decant.addressRules" .values))) -}}
  {{- if contains "$(" $rules -}}
    {{- fail "extraArgs: an address rule references a variable, so the chart cannot copy it. Set the rules and the variable for both node and worker" -}}
  {{- end -}}
  {{- $_ := set .values "extraArgs" (concat (fromJsonArray $rules) .values.extraArgs) -}}
{{- end -}}
{{- end -}}
