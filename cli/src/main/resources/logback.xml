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
  <!-- The commands report outages and failed records by themselves. -->
  <logger name="io.taffrail.client.health" level="OFF"/>
  <root level="WARN">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
