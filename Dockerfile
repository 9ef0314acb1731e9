# SPDX-License-Identifier: Apache-2.0
#
# docker build -t taffrail .      See docs/reference/package.md#container-image.
ARG BUILDER=maven:3-eclipse-temurin-25
ARG BASE=scratch

FROM $BUILDER AS build
ARG BASE
COPY . /source
RUN /source/deploy/image/build --base "$BASE" --folder /image

# deploy/image/build uses this stage alone, with the files that it has made on this machine.
FROM $BASE
COPY --from=build /image/files/ /
COPY --from=build --chown=10001:10001 /image/data/ /var/lib/taffrail/
ENV LC_ALL=C.UTF-8
EXPOSE 9650 9651 9652
VOLUME /var/lib/taffrail
# The default of data.dir is ./data. No variable sets it, because variables override a mounted configuration file.
WORKDIR /var/lib/taffrail
USER 10001:10001
ENTRYPOINT ["taffrail"]
CMD ["server"]
