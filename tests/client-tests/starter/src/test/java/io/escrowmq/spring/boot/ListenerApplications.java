package io.escrowmq.spring.boot;

import io.escrowmq.spring.TestServer;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;

/** Starts applications whose listeners take their topic and group from the property "name". */
final class ListenerApplications {

  private ListenerApplications() {}

  static ConditionFactory eventually() {
    return Awaitility.await().atMost(Duration.ofMinutes(1));
  }

  /** Creates a topic with one queue, and returns an application with its own schema. */
  static ApplicationContextRunner application(
      TestServer.Running running, String name, Class<?> listeners) {
    running.server().request("POST", "/api/v1/topics", "{\"name\":\"" + name + "\",\"queues\":1}");
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                EscrowAutoConfiguration.class,
                DataSourceAutoConfiguration.class,
                DataSourceTransactionManagerAutoConfiguration.class,
                TransactionAutoConfiguration.class))
        .withPropertyValues(
            "name=" + name,
            "escrowmq.client.servers=" + running.address(),
            "escrowmq.client.group=" + name,
            "escrowmq.client.send.without-transaction=direct",
            "escrowmq.client.create-tables=always",
            "spring.datasource.url=" + running.postgres().url(name))
        .withUserConfiguration(listeners);
  }
}
