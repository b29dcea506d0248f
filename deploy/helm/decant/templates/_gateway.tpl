{{/* decant.service: the gateway's Service as the values say it. (dict "root" . "object" SERVICE) */}}
{{- define "decant.service" -}}
{{- $values := .root.Values.gateway.service -}}
{{- include "decant.describe" (dict "meta" .object.metadata "labels" $values.labels "annotations" $values.annotations) -}}
{{- $spec := .object.spec -}}
{{- if ne $values.type "ClusterIP" }}{{ $_ := set $spec "type" $values.type }}{{ end -}}
{{- range $key := list "externalTrafficPolicy" "loadBalancerClass" "loadBalancerIP" "loadBalancerSourceRanges" -}}
  {{- with get $values $key }}{{ $_ := set $spec $key . }}{{ end -}}
{{- end -}}
{{- with $values.nodePort }}{{ $_ := set (first $spec.ports) "nodePort" . }}{{ end -}}
{{- end -}}

{{/* decant.ingress: the Ingress as the values say it. (dict "root" . "object" INGRESS) */}}
{{- define "decant.ingress" -}}
{{- $values := .root.Values.gateway.ingress -}}
{{- $spec := .object.spec -}}
{{- if $values.annotations }}{{ $_ := unset .object.metadata "annotations" }}{{ end -}}
{{- include "decant.describe" (dict "meta" .object.metadata "labels" $values.labels "annotations" $values.annotations) -}}
{{- with $values.className }}{{ $_ := set $spec "ingressClassName" . }}{{ end -}}
{{- $url := .root.Values.gateway.url | trimPrefix "https://" -}}
{{- $hosts := $values.hosts | default (list (regexReplaceAll ":[0-9]+$" $url "")) -}}
{{- $http := (first $spec.rules).http -}}
{{- $rules := list -}}
{{- range $hosts }}{{ $rules = append $rules (dict "host" . "http" $http) }}{{ end -}}
{{- $_ := set $spec "rules" $rules -}}
{{- with $values.tls }}{{ $_ := set $spec "tls" . }}{{ end -}}
{{- end -}}

{{/*
decant.apiPort: the gateway's port for the API server. An upgrade keeps the current port if the APIService is
available, because a firewall may admit only that one.
*/}}
{{- define "decant.apiPort" -}}
{{- $port := 10250 -}}
{{- if .Values.cdi.enabled -}}
  {{- $api := lookup "apiregistration.k8s.io/v1" "APIService" "" "v1beta1.upload.cdi.kubevirt.io" -}}
  {{- $gateway := lookup "apps/v1" "Deployment" .Release.Namespace (include "decant.renamed" (dict "root" . "name" "decant-gateway")) -}}
  {{- range dig "status" "conditions" list $api -}}
    {{- if and $gateway (eq .type "Available") (eq .status "True") -}}
      {{- range (first $gateway.spec.template.spec.containers).ports }}{{ if eq .name "api" }}{{ $port = .containerPort }}{{ end }}{{ end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- .Values.gateway.apiPort | default $port | int -}}
{{- end -}}
