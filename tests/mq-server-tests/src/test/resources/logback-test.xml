<!-- Servers on the test class path log to standard output, as installed servers do. The configuration of dev-postgres would use standard error. -->
<configuration>
  <include resource="org/springframework/boot/logging/logback/defaults.xml" />
  <include resource="org/springframework/boot/logging/logback/console-appender.xml" />
  <root level="INFO">
    <appender-ref ref="CONSOLE" />
  </root>
</configuration>
