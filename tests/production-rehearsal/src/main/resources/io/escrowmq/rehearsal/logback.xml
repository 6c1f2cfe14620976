<configuration>
  <!-- To a file, because the terminal shows the progress. -->
  <appender name="FILE" class="ch.qos.logback.core.FileAppender">
    <file>${rocketmq.log.root}/rehearsal.log</file>
    <encoder>
      <pattern>%d %-5level [%thread] %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <root level="INFO">
    <appender-ref ref="FILE" />
  </root>
</configuration>
