{{/*
decant.controller: the controller's Deployment. It gets the address rules and proxies of the platform's agents, and
passes them on to the agents that CSI drivers bundle.
*/}}
{{- define "decant.controller" -}}
{{- $part := include "decant.policySource" . -}}
{{- $source := deepCopy (get .Values $part) -}}
{{- include "decant.shareAddressRules" (dict "values" $source "other" .Values.worker) -}}
{{- $args := include "decant.bundleArguments" $source | fromJsonArray -}}
{{- $env := include "decant.bundleEnvironment" (dict "root" . "part" $part "args" $args) | fromJsonArray -}}
{{- $values := deepCopy .Values.controller -}}
{{- $own := list -}}
{{- range $values.extraEnv }}{{ $own = append $own .name }}{{ end -}}
{{- range $env }}{{ if not (has .name $own) }}{{ $_ := set $values "extraEnv" (append $values.extraEnv .) }}{{ end }}{{ end -}}
{{- $_ := set $values "extraArgs" (concat $args $values.extraArgs) -}}
{{- include "decant.workload" (dict "root" . "file" "controller/deployment.yaml" "values" $values "drivers" .Values.directDrivers "cache" .Values.cache) -}}
{{- end -}}

{{/* decant.policySource: "node" or "worker". The first that has address rules, or else the first that has a proxy. */}}
{{- define "decant.policySource" -}}
{{- $node := ternary .Values.node dict .Values.node.enabled -}}
{{- $part := "worker" -}}
{{- if include "decant.bundleArguments" $node | fromJsonArray }}{{ $part = "node" -}}
{{- else if not (include "decant.bundleArguments" .Values.worker | fromJsonArray) -}}
  {{- range $node.extraEnv }}{{ if regexMatch "^(?i)(https?|no)_proxy$" .name }}{{ $part = "node" }}{{ end }}{{ end -}}
{{- end -}}
{{- $part -}}
{{- end -}}

{{/* decant.bundleArguments: the controller's options for the address rules in the values of node or worker, in JSON. */}}
{{- define "decant.bundleArguments" -}}
{{- $args := list -}}
{{- range include "decant.addressRules" . | fromJsonArray -}}
  {{- $args = append $args (printf "--bundle-%s" (trimPrefix "--" .) | replace "$(" "$(BUNDLE_") -}}
{{- end -}}
{{- toJson $args -}}
{{- end -}}

{{/*
decant.bundleEnvironment: the proxy variables of node or worker with the prefix BUNDLE_, in JSON. Variables that they
or the arguments reference as $(NAME) are copied in the same way. (dict "root" . "part" NAME "args" LIST)
*/}}
{{- define "decant.bundleEnvironment" -}}
{{- $all := include "decant.environment" (dict "root" .root "values" (get .root.Values .part) "has" list "proxies" true) | fromJsonArray -}}
{{- $names := list -}}
{{- range $all }}{{ $names = append $names .name }}{{ end -}}
{{- $env := list -}}
{{- range $variable := reverse $all -}}
  {{- $name := $variable.name -}}
  {{- if hasKey $variable "value" -}}
    {{- range $names }}{{ $_ := set $variable "value" (replace (printf "$(%s)" .) (printf "$(BUNDLE_%s)" .) $variable.value) }}{{ end -}}
  {{- end -}}
  {{- /* The Secrets of worker pods are in volumesNamespace, and the controller has to start without a copy. */ -}}
  {{- if eq $.part "worker" -}}
    {{- range pick ($variable.valueFrom | default dict) "secretKeyRef" "configMapKeyRef" }}{{ $_ := set . "optional" true }}{{ end -}}
  {{- end -}}
  {{- $copies := list -}}
  {{- /* As in the agent, the lower-case name has priority. */ -}}
  {{- if and (regexMatch "^((https?|no)_proxy|(HTTPS?|NO)_PROXY)$" $name) (or (eq $name (lower $name)) (not (has (lower $name) $names))) -}}
    {{- $copies = list (upper $name) -}}
  {{- end -}}
  {{- if contains (printf "$(BUNDLE_%s)" $name) (toJson (list $env $.args)) }}{{ $copies = append $copies $name | uniq }}{{ end -}}
  {{- range $copies }}{{ $env = prepend $env (set (deepCopy $variable) "name" (printf "BUNDLE_%s" .)) }}{{ end -}}
{{- end -}}
{{- toJson $env -}}
{{- end -}}
