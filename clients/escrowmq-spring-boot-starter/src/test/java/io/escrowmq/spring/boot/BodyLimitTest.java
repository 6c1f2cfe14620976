package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.SendFailedException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.function.IntConsumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** No outbox row commits that a server would refuse for its size. */
class BodyLimitTest {
  @AutoClose private final Socket unavailableServer = new Socket();

  @Test
  void theServersLimitAppliesWithoutAServerAndDespiteTheFormerSetting() throws IOException {
    unavailableServer.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    DataSource source = new DriverManagerDataSource("jdbc:h2:mem:bodies;DB_CLOSE_DELAY=-1");
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withPropertyValues(
            "escrowmq.client.servers=127.0.0.1:" + unavailableServer.getLocalPort(),
            "escrowmq.client.relay.enabled=false",
            "escrowmq.client.send.max-body-size=16MB")
        .withBean(DataSource.class, () -> source)
        .withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(source))
        .run(context -> {
          EscrowTemplate messages = context.getBean(EscrowTemplate.class);
          TransactionTemplate transaction =
              new TransactionTemplate(context.getBean(JdbcTransactionManager.class));
          IntConsumer send =
              bytes ->
                  transaction.executeWithoutResult(_ -> messages.send("invoices", new byte[bytes]));

          send.accept(4 << 20);
          assertThatThrownBy(() -> send.accept((4 << 20) + 1))
              .isInstanceOf(SendFailedException.class)
              .hasMessageEndingWith("4194304 bytes; store the data elsewhere and send a reference");

          assertThat(new JdbcTemplate(source).update("delete from escrow_outbox")).isOne();
        });
  }
}
