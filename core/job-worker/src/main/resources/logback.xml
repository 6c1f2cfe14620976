<configuration>
  <!-- The server copies standard error into its own log, and adds the time. -->
  <appender name="server" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <charset>UTF-8</charset>
      <pattern>%level %msg%n%ex{8}</pattern>
    </encoder>
  </appender>
  <logger name="io.escrowmq.job" level="INFO"/>
  <logger name="io.escrowmq.streams" level="${streams.log.level:-WARN}"/>
  <logger name="com.zaxxer.hikari" level="ERROR"/>
  <logger name="org.mariadb.jdbc" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="server"/>
  </root>
</configuration>
