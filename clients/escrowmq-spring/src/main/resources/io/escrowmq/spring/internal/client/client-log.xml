<!-- For the logging library within the official client: everything goes where the application's log goes. -->
<configuration>
  <turboFilter class="io.escrowmq.spring.internal.client.ClientLogFilter" />
</configuration>
