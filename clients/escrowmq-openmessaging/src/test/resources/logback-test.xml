<configuration>
  <appender name="FILE" class="ch.qos.logback.core.FileAppender">
    <file>target/client-logs/tests.log</file>
    <encoder>
      <pattern>%d %-5level [%thread] %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <root level="INFO">
    <appender-ref ref="FILE" />
  </root>
</configuration>
