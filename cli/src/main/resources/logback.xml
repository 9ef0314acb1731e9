<?xml version="1.0" encoding="UTF-8"?>
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <conversionRule conversionWord="plainMessage" class="io.taffrail.broker.node.PlainLogMessage"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%level: %plainMessage%n</pattern>
    </encoder>
  </appender>
  <!-- Only Main turns it off, because applications with lib/* on their class path get this file too. -->
  <logger name="io.taffrail.client.health" level="${io.taffrail.cli.healthLevel:-WARN}"/>
  <logger name="io.taffrail.client.health.environment" level="WARN"/>
  <root level="WARN">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
