<configuration>
  <appender name="CONSOLE" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <!-- The demo sets the pattern of the applications that it starts. -->
      <pattern>${CONSOLE_LOG_PATTERN:-%d %-5level [%thread] %logger{0} %msg%n}</pattern>
    </encoder>
  </appender>
  <root level="WARN">
    <appender-ref ref="CONSOLE" />
  </root>
  <!-- The demo reads in the log of a bank that it has started. -->
  <logger name="io.escrowmq" level="INFO" />
</configuration>
