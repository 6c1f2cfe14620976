package io.escrowmq.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaJson;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.setup.EscrowBeans;
import java.lang.reflect.Type;
import java.net.URLEncoder;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import org.h2.jdbcx.JdbcDataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.SimpleMessageConverter;
import org.springframework.messaging.support.GenericMessage;

/** In the mode half, a lookup finds a declared key and a saga's key before and after the commit. */
@ExtendWith(TestServer.class)
class DeclaredKeysIT {
  private record Transfer(@OutgoingMessage.Key String id) {}

  private TestServer.Running running;
  private SendingApplication bank;
  private EscrowTemplate messages;

  @BeforeEach
  void start(TestServer.Running server) throws SQLException {
    JdbcDataSource source = new JdbcDataSource();
    source.setUrl("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    running = server;
    bank =
        new SendingApplication(
            server,
            TransactionMode.HALF,
            SendingApplication.withTables(new ApplicationDatabase(source)));
    messages =
        EscrowBeans.template(
            bank.outbox,
            new SimpleMessageConverter() {
              @Override
              public Message<?> toMessage(Object payload, @Nullable MessageHeaders headers) {
                return new GenericMessage<>(
                    payload instanceof byte[] ? payload : "{}".getBytes(UTF_8));
              }
            });
  }

  @AfterEach
  void close() {
    bank.close();
  }

  private void awaitLookup(String key, String text) {
    String path = "/api/v1/lookup?key=" + URLEncoder.encode(key, UTF_8);
    SendingApplication.until(() -> running.server().get(path).contains(text));
  }

  @Test
  void aDeclaredKeyFindsTheMessageInEachState() {
    String key = bank.name + " Li\u3000Na";
    bank.transaction.executeWithoutResult(status -> {
      messages.send(bank.name, new Transfer(key));
      awaitLookup(key, "\"state\":\"OPEN\"");
      status.setRollbackOnly();
    });
    awaitLookup(key, "\"state\":\"ROLLED_BACK\"");

    bank.commit(() -> messages.send(bank.name, new Transfer(key)));
    awaitLookup(key, "\"stored\":");
    assertThat(bank.delivered()).containsExactly("{}");
    assertThat(bank.received.get(0).keys()).containsExactly(bank.name, "Li\u3000Na");
  }

  @Test
  void aSagasKeyFindsItsStartAndThenTheSaga() {
    String key = "PAY " + bank.name;
    Saga<String> saga = Saga.of("wire-" + bank.name, String.class).step(bank.name, it -> it);
    Sagas sagas =
        EscrowBeans.sagas(
            new StaticListableBeanFactory(
                Map.of("template", messages, "outbox", bank.outbox, "json", new VerbatimJson())));

    bank.commit(() -> {
      sagas.start(saga, key, "100");
      awaitLookup(key, "\"state\":\"OPEN\"");
    });
    awaitLookup(key, "\"status\":\"RUNNING\"");
  }

  static final class VerbatimJson implements SagaJson {
    @Override
    public String write(Object value) {
      return value.toString();
    }

    @Override
    public Object read(String json, Type type) {
      return json;
    }
  }
}
