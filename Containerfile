# podman build -t kraftctl . && podman run --rm kraftctl version
FROM docker.io/library/golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN make build licenses && mkdir -p /rootfs/tmp && chmod 1777 /rootfs/tmp

FROM scratch
# Large metadata logs and archives need /tmp. Copying its parent preserves its mode.
COPY --from=build /rootfs/ /
# Without a truststore, TLS connections need the public certificate authorities.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /src/kraftctl /kraftctl
COPY --from=build /src/LICENSE /src/.image/THIRD_PARTY_LICENSES /
# Kafka's images run as this user; what we format it must be able to write.
USER 1000:1000
ENTRYPOINT ["/kraftctl"]
