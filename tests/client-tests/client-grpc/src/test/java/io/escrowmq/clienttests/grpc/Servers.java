package io.escrowmq.clienttests.grpc;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.GrpcWarmUp;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Shares one server for each engine among all test classes of the module. A server starts on first
 * use.
 */
final class Servers implements BeforeAllCallback {

  private static final String JDBC = "--escrowmq.storage.type=jdbc";
  private static final String URL = "--escrowmq.storage.jdbc.url=";

  private ExtensionContext.Store store;

  /**
   * The server is killed after the last class, because a clean stop would wait for the unclosed
   * clients.
   */
  private record Running(ServerProcess process, AutoCloseable database) implements AutoCloseable {
    @Override
    public void close() throws Exception {
      process.close();
      database.close();
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    store = context.getRoot().getStore(ExtensionContext.Namespace.create(Servers.class));
  }

  /** Clients of the server on this engine. */
  GrpcClients on(Engine engine) {
    return new GrpcClients(
        store.computeIfAbsent(engine, _ -> start(engine), Running.class).process());
  }

  private static Running start(Engine engine) {
    Path data = ServerProcess.newFolder("grpc");
    return switch (engine) {
      case COMMITLOG -> new Running(start(data), () -> {});
      case ROCKSDB -> new Running(start(data, "--escrowmq.storage.type=rocksdb"), () -> {});
      case H2 -> {
        String url = URL + "jdbc:h2:file:" + data.resolveSibling("h2");
        yield new Running(start(data, JDBC, url), () -> {});
      }
      case POSTGRESQL -> {
        DevPostgres database = DevPostgres.start();
        yield new Running(start(data, JDBC, URL + database.url("grpc")), database);
      }
    };
  }

  /** A server of its own for a test that kills it or needs other settings. */
  static ServerProcess start(String... settings) {
    return start(ServerProcess.newFolder("grpc"), settings);
  }

  private static ServerProcess start(Path data, String... settings) {
    List<String> all = new ArrayList<>(List.of(settings));
    all.add("--escrowmq.transactions.check-first=1s");
    all.add("--escrowmq.transactions.check-interval=2s");
    return GrpcWarmUp.run(ServerProcess.start(data, all.toArray(String[]::new)));
  }
}
