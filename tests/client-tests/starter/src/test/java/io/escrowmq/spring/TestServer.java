package io.escrowmq.spring;

import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.time.Duration;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/** One server and one PostgreSQL for all test classes. */
public final class TestServer implements ParameterResolver {

  /** The official client's default of 3 s is too short on a busy machine. */
  static final int CALL_TIMEOUT_MS = 20_000;

  /** The running server and database, which are injected into tests. */
  public record Running(ServerProcess server, DevPostgres postgres) implements AutoCloseable {

    /** Returns the name server address. */
    public String address() {
      return server.nameServer();
    }

    /** Returns the JDBC URL of the schema "bank". */
    public String bank() {
      return postgres.url("bank");
    }

    /** Waits until a producer of the group is connected. */
    public void awaitProducer(String group) throws MQClientException {
      DefaultMQProducer asking = new DefaultMQProducer("asking");
      asking.setNamesrvAddr(address());
      asking.setMqClientApiTimeout(CALL_TIMEOUT_MS);
      asking.start();
      MQClientAPIImpl requests =
          asking.getDefaultMQProducerImpl().getMqClientFactory().getMQClientAPIImpl();
      try {
        await()
            .atMost(Duration.ofSeconds(60))
            .ignoreExceptions() // The client throws while the group has no producer.
            .until(() ->
                !requests
                    .getProducerConnectionList(server.remoting(), group, CALL_TIMEOUT_MS)
                    .getConnectionSet()
                    .isEmpty());
      } finally {
        asking.shutdown();
      }
    }

    @Override
    public void close() {
      server.close();
      postgres.close();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Running.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return context
        .getRoot()
        .getStore(ExtensionContext.Namespace.create(TestServer.class))
        .computeIfAbsent(Running.class, key -> start(), Running.class);
  }

  private static Running start() {
    DevPostgres postgres = DevPostgres.start();
    return new Running(
        ServerProcess.start(
            ServerProcess.newFolder("bank"), "--escrowmq.transactions.check-first=500ms"),
        postgres);
  }
}
