<!-- SPDX-License-Identifier: Apache-2.0 -->
<configuration>
  <appender name="STDOUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} %msg%n%ex{5}</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.ratis" level="OFF"/>
  <root level="WARN">
    <appender-ref ref="STDOUT"/>
  </root>
</configuration>
