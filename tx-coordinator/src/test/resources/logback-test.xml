<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener" />
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} [%thread] %level %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Conflicts and parked transactions are what the tests are about. -->
  <root level="ERROR">
    <appender-ref ref="console" />
  </root>
</configuration>
