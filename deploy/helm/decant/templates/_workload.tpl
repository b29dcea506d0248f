{{/*
decant.image: from the registry of the values; ours with their tag too. (dict "root" . "image" IMAGE)
*/}}
{{- define "decant.image" -}}
{{- $values := .root.Values -}}
{{- $ours := hasPrefix "registry.decant.dev/" .image -}}
{{- $name := regexReplaceAll "^[^/]*/" .image "" -}}
{{- if $ours }}{{ $name = printf "%s:%s" (regexReplaceAll ":.*$" $name "") ($values.image.tag | default .root.Chart.AppVersion) }}{{ end -}}
{{- if $values.global.imageRegistry }}{{ printf "%s/%s" (trimSuffix "/" $values.global.imageRegistry) $name }}
{{- else if $ours }}{{ printf "%s/%s" $values.image.registry $name }}
{{- else }}{{ .image }}{{ end -}}
{{- end -}}

{{/* decant.pullSecrets: of the chart and of its parent, each once, in JSON. */}}
{{- define "decant.pullSecrets" -}}
{{- $secrets := .Values.image.pullSecrets -}}
{{- range .Values.global.imagePullSecrets -}}
  {{- $secrets = append $secrets (kindIs "string" . | ternary (dict "name" .) .) -}}
{{- end -}}
{{- uniq $secrets | toJson -}}
{{- end -}}

{{/*
decant.environment: what the values add to a container's variables, in JSON.
(dict "root" . "values" .Values.node "has" LIST "proxies" BOOLEAN)
*/}}
{{- define "decant.environment" -}}
{{- $env := list -}}
{{- $names := list -}}
{{- $has := list -}}
{{- range .has }}{{ $has = append $has .name }}{{ end -}}
{{- range $given := .values.extraEnv -}}
  {{- if has .name $has }}{{ fail (printf "extraEnv: %s is the chart's own, or there twice" .name) }}{{ end -}}
  {{- $has = append $has .name -}}
  {{- $names = append $names (lower .name) -}}
  {{- $variable := omit . "value" -}}
  {{- if hasKey . "value" }}{{ $_ := set $variable "value" (include "decant.text" (dict "key" .name "value" .value)) }}{{ end -}}
  {{- $env = append $env $variable -}}
{{- end -}}
{{- if .proxies -}}
  {{- range $name := list "http_proxy" "https_proxy" "no_proxy" -}}
    {{- $value := get $.root.Values $name -}}
    {{- if and $value (not (has $name $names)) }}{{ $env = append $env (dict "name" (upper $name) "value" $value) }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- toJson $env -}}
{{- end -}}

{{/*
decant.arguments: the program's options, in JSON.
(dict "root" . "program" NAME "args" LIST "values" .Values.controller "drivers" .Values.directDrivers)
*/}}
{{- define "decant.arguments" -}}
{{- $root := .root -}}
{{- $args := list -}}
{{- $drivers := .drivers -}}
{{- $disabled := include "decant.disabledFeatures" $root | splitList " " | compact -}}
{{- range $arg := .args -}}
  {{- if hasPrefix "--direct-driver=" $arg -}}
    {{- range $drivers }}{{ $args = append $args (printf "--direct-driver=%s" .) }}{{ end -}}
    {{- $drivers = list -}}
  {{- else if hasPrefix "--upload-url=" $arg -}}
    {{- if $root.Values.gateway.enabled }}{{ $args = append $args (include "decant.uploadUrl" $root | default $arg) }}{{ end -}}
  {{- else if not (and (hasPrefix "--api-listen=" $arg) (has "cdi" $disabled)) }}{{ $args = append $args $arg }}{{ end -}}
{{- end -}}
{{- if eq .program "decant-controller" -}}
  {{- range $disabled }}{{ $args = append $args (printf "--disable-feature=%s" .) }}{{ end -}}
  {{- range $root.Values.networkPolicy.allowClusterAddresses }}{{ $args = append $args (printf "--allow-cluster-address=%s" .) }}{{ end -}}
  {{- with $root.Values.keptVolumes }}{{ with .namespaceLimit }}{{ $args = append $args (printf "--kept-volumes-limit=%s" .) }}{{ end }}{{ end -}}
{{- end -}}
{{- with .cache -}}
  {{- with .limit }}{{ $args = append $args (printf "--cache-limit=%s" .) }}{{ end -}}
  {{- with .namespaceLimit }}{{ $args = append $args (printf "--cache-namespace-limit=%s" .) }}{{ end -}}
  {{- with .maxDays }}{{ $args = append $args (printf "--cache-max-days=%s" .) }}{{ end -}}
  {{- range .sharedNamespaces }}{{ $args = append $args (printf "--cache-shared-namespace=%s" .) }}{{ end -}}
{{- end -}}
{{- with $root.Values.logLevel }}{{ $args = append $args (printf "--log-level=%s" .) }}{{ end -}}
{{- $previous := "" -}}
{{- range .values.extraArgs -}}
  {{- if not (or (hasPrefix "--" .) (regexMatch "^--[^=]+$" $previous)) }}{{ fail (printf "extraArgs: %s is neither an option nor the value of one" .) }}{{ end -}}
  {{- $previous = . -}}
{{- end -}}
{{- concat $args .values.extraArgs | toJson -}}
{{- end -}}

{{- define "decant.uploadUrl" -}}
{{- $gateway := .Values.gateway -}}
{{- if $gateway.url }}{{ printf "--upload-url=%s" $gateway.url -}}
{{- else if and $gateway.ingress.enabled $gateway.ingress.hosts }}{{ printf "--upload-url=https://%s" (first $gateway.ingress.hosts) }}{{ end -}}
{{- end -}}

{{/*
decant.affinity: the affinity of the values, in JSON. Node selector terms are alternatives, so each of them gets
the requirements of the manifest. (dict "given" AFFINITY "pod" POD-SPEC)
*/}}
{{- define "decant.affinity" -}}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" -}}
{{- $affinity := deepCopy .given -}}
{{- range $own := dig "affinity" "nodeAffinity" $required "nodeSelectorTerms" list .pod -}}
  {{- $nodes := $affinity.nodeAffinity | default dict -}}
  {{- $terms := (get $nodes $required | default dict).nodeSelectorTerms | default (list dict) -}}
  {{- range $terms }}{{ $_ := set . "matchExpressions" (concat (.matchExpressions | default list) $own.matchExpressions) }}{{ end -}}
  {{- $_ := set $affinity "nodeAffinity" (set $nodes $required (dict "nodeSelectorTerms" $terms)) -}}
{{- end -}}
{{- toJson $affinity -}}
{{- end -}}

{{/*
decant.workload: a Deployment, a DaemonSet or a PodTemplate with what the values say of it.
(dict "root" . "file" "node/daemonset.yaml" "values" .Values.node "proxies" true)
*/}}
{{- define "decant.workload" -}}
{{- $root := .root -}}
{{- $values := .values -}}
{{- $object := include "decant.file" . | fromYaml -}}
{{- if $object.Error }}{{ fail (printf "manifests/%s: %s" .file $object.Error) }}{{ end -}}
{{- include "decant.adapt" (dict "root" $root "object" $object) -}}
{{- $template := (default (dict "template" $object.template) $object.spec).template -}}
{{- include "decant.describe" (dict "meta" $template.metadata "labels" $values.podLabels "annotations" $values.podAnnotations) -}}
{{- $pod := $template.spec -}}
{{- range $container := $pod.containers -}}
  {{- if hasPrefix "registry.decant.dev/" $container.image -}}
    {{- with $root.Values.image.pullPolicy }}{{ $_ := set $container "imagePullPolicy" . }}{{ end -}}
  {{- end -}}
  {{- $_ := set $container "image" (include "decant.image" (dict "root" $root "image" $container.image)) -}}
{{- end -}}
{{- with include "decant.pullSecrets" $root | fromJsonArray }}{{ $_ := set $pod "imagePullSecrets" . }}{{ end -}}
{{- with $values.replicas }}{{ $_ := set $object.spec "replicas" . }}{{ end -}}
{{- with $values.updateStrategy }}{{ $_ := set $object.spec (eq $object.kind "DaemonSet" | ternary "updateStrategy" "strategy") . }}{{ end -}}
{{- with $pod.priorityClassName }}{{ $_ := set $pod "priorityClassName" (include "decant.renamed" (dict "root" $root "name" .)) }}{{ end -}}
{{- with $values.nodeSelector }}{{ $_ := set $pod "nodeSelector" (include "decant.texts" . | fromJson) }}{{ end -}}
{{- with $values.affinity }}{{ $_ := set $pod "affinity" (include "decant.affinity" (dict "given" . "pod" $pod) | fromJson) }}{{ end -}}
{{- range $key := list "tolerations" "priorityClassName" -}}
  {{- with get $values $key }}{{ $_ := set $pod $key . }}{{ end -}}
{{- end -}}
{{- /* OpenShift assigns them. */ -}}
{{- if and $root.Values.openshift.enabled (eq $object.kind "Deployment") -}}
  {{- $_ := set $pod "securityContext" (omit $pod.securityContext "runAsUser" "runAsGroup" "fsGroup") -}}
{{- end -}}
{{- if $values.nonRoot }}{{ $_ := set $pod "securityContext" (dict "runAsNonRoot" true) }}{{ end -}}
{{- $program := index $pod.containers 0 -}}
{{- with $values.resources }}{{ $_ := set $program "resources" . }}{{ end -}}
{{- $env := $program.env | default list -}}
{{- with include "decant.environment" (dict "root" $root "values" $values "has" $env "proxies" .proxies) | fromJsonArray -}}
  {{- $_ := set $program "env" (concat $env .) -}}
{{- end -}}
{{- $_ := set $program "args" (include "decant.arguments" (dict "root" $root "program" $program.name "args" $program.args "values" $values "drivers" .drivers "cache" .cache) | fromJsonArray) -}}
{{- include "decant.yaml" $object -}}
{{- end -}}
