package io.escrowmq.crash;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.awaitility.Awaitility;

/**
 * The main class of a gRPC client process that the test kills. A sender sends until it receives
 * input on standard input, and then only answers check-backs. Senders and receivers exit when
 * standard input is closed.
 */
final class GrpcClientMain {

  static final ClientServiceProvider PROVIDER = ClientServiceProvider.loadService();

  private GrpcClientMain() {}

  /** What a client does. */
  enum Role {
    SENDER,
    SIMPLE_CONSUMER,
    PUSH_CONSUMER
  }

  /** Arguments: role, name, endpoints, file of the journal. */
  public static void main(String[] arguments) throws Exception {
    Role role = Role.valueOf(arguments[0]);
    ClientConfiguration configuration =
        ClientConfiguration.newBuilder()
            .setEndpoints(arguments[2])
            // Long enough for a busy machine: a call to a killed server fails at once.
            .setRequestTimeout(Duration.ofSeconds(10))
            .build();
    ClientJournal journal = new ClientJournal(Path.of(arguments[3]));
    CountDownLatch quiet = new CountDownLatch(1);
    switch (role) {
      case SENDER -> {
        GrpcSender sender = new GrpcSender(arguments[1], journal, quiet);
        Thread.ofPlatform().daemon().start(() -> send(sender, configuration));
      }
      case SIMPLE_CONSUMER -> GrpcReceiver.takeAndAcknowledge(configuration, journal);
      case PUSH_CONSUMER -> GrpcReceiver.listen(configuration, journal);
    }
    while (System.in.read() >= 0) {
      quiet.countDown();
    }
    // The clients' threads would keep the JVM running, and a clean shutdown is slow.
    Runtime.getRuntime().halt(0);
  }

  private static void send(GrpcSender sender, ClientConfiguration configuration) {
    try {
      sender.send(configuration);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Starts a client, with retries, because the start fails while the server is down. */
  static <T> T started(Callable<T> start) {
    return Awaitility.await("a client that starts")
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofMillis(100))
        .ignoreExceptions()
        .until(start, Objects::nonNull);
  }
}
