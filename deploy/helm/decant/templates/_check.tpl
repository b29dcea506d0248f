{{/*
decant.check: refuse values that would have no effect and that the schema cannot see.

Helm hands a parent chart's whole "global" to its parts, and well-kept charts take what they know of
it; so unknown values there are refused only where nobody else could want them.
*/}}
{{- define "decant.check" -}}
{{- include "decant.complete" (dict "values" .Values "defaults" (.Files.Get "defaults.yaml" | fromYaml)) -}}
{{- if .Chart.IsRoot -}}
  {{- range $key, $_ := .Values.global -}}
    {{- if not (has $key (list "imageRegistry" "imagePullSecrets")) -}}
      {{- fail (printf "global.%s has no effect: the chart knows global.imageRegistry and global.imagePullSecrets" $key) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- if not .Values.enabled -}}
  {{- fail "enabled=false has no effect unless a parent chart lists this chart with \"condition: decant.enabled\"" -}}
{{- end -}}
{{- if eq .Release.Namespace .Values.volumesNamespace -}}
  {{- fail "volumesNamespace is the release's namespace: half-written volumes want one of their own" -}}
{{- end -}}
{{- range $key := list "http_proxy" "https_proxy" -}}
  {{- if contains "@" (get $.Values $key) -}}
    {{- fail (printf "%s contains credentials, which everyone who may view pods could read. Load %s from a Secret, with node.extraEnv and worker.extraEnv" $key (upper $key)) -}}
  {{- end -}}
{{- end -}}
{{- $service := .Values.gateway.service -}}
{{- if eq $service.type "ClusterIP" -}}
  {{- range $key := list "nodePort" "externalTrafficPolicy" -}}
    {{- if get $service $key }}{{ fail (printf "gateway.service.%s has no effect with type ClusterIP" $key) }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- if ne $service.type "LoadBalancer" -}}
  {{- range $key := list "loadBalancerClass" "loadBalancerIP" "loadBalancerSourceRanges" -}}
    {{- if get $service $key }}{{ fail (printf "gateway.service.%s has no effect with type %s" $key $service.type) }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- $ingress := .Values.gateway.ingress -}}
{{- if and $ingress.enabled (not $ingress.hosts) (not .Values.gateway.url) -}}
  {{- fail "gateway.ingress.enabled wants gateway.url or gateway.ingress.hosts: the name by which people reach it" -}}
{{- end -}}
{{- end -}}

{{/*
decant.complete: values that are missing are those of values.yaml. "helm upgrade --reuse-values" takes
the defaults of the release's old chart, which does not know the new ones.
(dict "values" MAP "defaults" MAP)
*/}}
{{- define "decant.complete" -}}
{{- $values := .values -}}
{{- range $key, $default := .defaults -}}
  {{- $value := get $values $key -}}
  {{- if or (not (hasKey $values $key)) (kindIs "invalid" $value) }}{{ $_ := set $values $key $default -}}
  {{- else if and (kindIs "map" $value) (kindIs "map" $default) }}{{ include "decant.complete" (dict "values" $value "defaults" $default) }}{{ end -}}
{{- end -}}
{{- end -}}
