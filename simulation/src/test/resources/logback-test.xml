<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} %msg%n</pattern></encoder>
  </appender>
  <!-- The simulators inject thousands of faults, which would flood the log. -->
  <logger name="io.troupe" level="OFF"/>
  <root level="WARN"><appender-ref ref="console"/></root>
</configuration>
