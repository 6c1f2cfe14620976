<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{1} - %msg%n%rEx{6}</pattern>
    </encoder>
  </appender>
  <logger name="com.alipay" level="${raft.log:-OFF}" />
  <logger name="io.netty" level="WARN" />
  <root level="INFO">
    <appender-ref ref="console" />
  </root>
</configuration>
