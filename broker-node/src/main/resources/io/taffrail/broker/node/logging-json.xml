<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="STDERR" class="io.taffrail.broker.node.LogAppender">
    <target>System.err</target>
    <encoder class="io.taffrail.broker.node.JsonLogEncoder"/>
  </appender>
  <include resource="io/taffrail/broker/node/logging-levels.xml"/>
</configuration>
