# `make image` builds such an image without a Docker engine.
FROM --platform=$BUILDPLATFORM golang:1.27 AS build
ARG TARGETARCH
ARG VERSION=0.9.0-SNAPSHOT
WORKDIR /src
COPY go.mod newest.mod newest.sum ./
RUN go mod download -modfile=newest.mod
COPY . .
RUN CGO_ENABLED=0 GOARCH=$TARGETARCH go build -modfile=newest.mod -trimpath -tags sigactions \
      -ldflags "-s -w -checklinkname=0 -X main.releaseVersion=v$VERSION" \
      -o /rootfs/usr/bin/journald ./cmd/journald && \
    install -d -o 65532 -g 65532 /rootfs/data && \
    install -d -m 1777 /rootfs/tmp && \
    install -D -m 644 -t /rootfs/etc/ssl/certs /etc/ssl/certs/ca-certificates.crt

FROM scratch
COPY --from=build /rootfs /
USER 65532:65532
VOLUME /data
EXPOSE 8086
ENTRYPOINT ["/usr/bin/journald"]
CMD ["serve"]
