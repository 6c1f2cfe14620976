<configuration>
  <!-- While a check runs, standard error goes into its report, beside the test that was running. -->
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %level %logger{20} %msg%n</pattern>
    </encoder>
  </appender>
  <!-- It warns of every error that it also throws, expected or not. -->
  <logger name="org.mariadb.jdbc" level="ERROR" />
  <!-- It warns of the version of H2 whenever a test has a second store. -->
  <logger name="org.flywaydb.core.internal.database.base.Database" level="ERROR" />
  <root level="WARN">
    <appender-ref ref="stderr" />
  </root>
</configuration>
