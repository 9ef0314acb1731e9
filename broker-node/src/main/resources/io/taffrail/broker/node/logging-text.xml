<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <conversionRule conversionWord="plainMessage" class="io.taffrail.broker.node.PlainLogMessage"/>
  <appender name="STDERR" class="io.taffrail.broker.node.LogAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{20}: %plainMessage%n</pattern>
    </encoder>
  </appender>
  <include resource="io/taffrail/broker/node/logging-levels.xml"/>
</configuration>
