package io.escrowmq.crash;

import io.escrowmq.crash.ClientJournal.Event;
import io.escrowmq.crash.GrpcClientMain.Role;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Runs gRPC clients, each in a process that is killed from time to time. The clients send and
 * consume ordered messages in message groups, and decide transactions.
 */
final class GrpcLoad implements Load {

  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(2);
  private static final int MAX_SHOWN = 20;

  /** The minimum number of ordered messages between two kills. */
  private static final int WORK = 10;

  private final ServerProcess server;
  private final Ledger ledger;
  private final Path directory;
  private final ClientJournal journal;
  private final List<Role> roles;
  private final List<Process> clients = new ArrayList<>();
  private final List<String> taken = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private final Map<Event, Long> counts = new HashMap<>();
  private int kills;

  GrpcLoad(ServerProcess server, Ledger ledger, Path directory, List<Role> roles) {
    this.server = server;
    this.ledger = ledger;
    this.directory = directory;
    this.roles = roles;
    this.journal = new ClientJournal(directory.resolve("clients.journal"));
  }

  @Override
  public void start() throws Exception {
    createOrderedGroup();
    for (int client = 0; client < roles.size(); client++) {
      clients.add(launch(client));
    }
  }

  @SuppressWarnings("deprecation") // The client can create groups only through a deprecated API.
  private void createOrderedGroup() throws Exception {
    DefaultMQProducer admin = new DefaultMQProducer("crash-admin");
    admin.setNamesrvAddr(server.nameServer());
    CallTimeouts.lengthen(admin);
    admin.start();
    SubscriptionGroupConfig group = new SubscriptionGroupConfig();
    group.setGroupName(GrpcReceiver.GROUP);
    group.setConsumeMessageOrderly(true);
    // Kills use up attempts, and no message should become a dead letter because of them.
    group.setRetryMaxTimes(10_000);
    admin
        .getDefaultMQProducerImpl()
        .getMqClientFactory()
        .getMQClientAPIImpl()
        .createSubscriptionGroup(server.remoting(), group, admin.getMqClientApiTimeout());
    Shutdown.start(admin::shutdown);
  }

  private Process launch(int client) {
    Role role = roles.get(client);
    String name = "c" + client;
    try {
      return ClientJvm.command(
              List.of(
                  "-Xmx128m",
                  "-Drocketmq.log.root=" + directory.resolve(name),
                  "-Drocketmq.log.level=warn"),
              GrpcClientMain.class,
              role.name(),
              name,
              server.grpc(),
              directory.resolve("clients.journal").toString())
          .redirectErrorStream(true)
          .redirectOutput(
              ProcessBuilder.Redirect.appendTo(directory.resolve(name + ".log").toFile()))
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start " + name, e);
    }
  }

  /** Waits for progress first, because killing a server that has done no work tests nothing. */
  @Override
  public void beforeKill(Random random) throws InterruptedException {
    report();
    long ordered = count(Event.ORDERED);
    long took = count(Event.TAKEN);
    Awaitility.await("clients to go on")
        .atMost(AWAIT_TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> {
          report();
          return count(Event.ORDERED) >= ordered + WORK && count(Event.TAKEN) > took;
        });
    int client = random.nextInt(clients.size());
    clients.get(client).destroyForcibly().waitFor();
    kills++;
    clients.set(client, launch(client));
  }

  private long count(Event event) {
    return counts.getOrDefault(event, 0L);
  }

  @Override
  public void stopSending() {
    for (Process client : clients) {
      try {
        client.getOutputStream().write('\n');
        client.getOutputStream().flush();
      } catch (IOException e) {
        throw new UncheckedIOException("a client ended by itself; see " + directory, e);
      }
    }
    // Wait for the sends in flight too.
    Awaitility.await("senders to be quiet")
        .atMost(AWAIT_TIMEOUT)
        .until(() -> {
          report();
          return count(Event.QUIET) == roles.stream().filter(Role.SENDER::equals).count();
        });
  }

  @Override
  public void report() {
    for (ClientJournal.Entry entry : journal.more()) {
      String key = entry.key();
      counts.merge(entry.event(), 1L, Long::sum);
      switch (entry.event()) {
        case ATTEMPTED -> ledger.attempted.put(key, true);
        case ORDERED -> ledger.orderedAcknowledged.add(key);
        case DELAYED -> ledger.delayedAcknowledged.put(key, 0L);
        case COMMITTED, ROLLED_BACK -> {
          boolean _ = ledger.decide(key, entry.event() == Event.COMMITTED);
        }
        case REVERSED -> violations.add("decided twice, differently: " + key);
        case TAKEN -> taken.add(key);
        case UPHELD, FAILED, QUIET -> {}
      }
    }
  }

  @Override
  public long failures() {
    return count(Event.FAILED);
  }

  @Override
  public List<String> violations(VisibleLog live) {
    try {
      Awaitility.await("consumers to get the rest")
          .atMost(AWAIT_TIMEOUT)
          .pollInterval(Duration.ofMillis(250))
          .until(() -> {
            report();
            return groups(live).consumed(taken).isEmpty();
          });
    } catch (ConditionTimeoutException e) {
      List<String> left = groups(live).consumed(taken);
      violations.add(
          left.size()
              + " were never given to a consumer: "
              + left.subList(0, Math.min(MAX_SHOWN, left.size())));
    }
    MessageOrderChecker groups = groups(live);
    List<String> _ = groups.consumed(taken);
    violations.addAll(groups.violations());
    System.out.printf("gRPC clients: %d killed; %s%n", kills, counts);
    return violations;
  }

  private MessageOrderChecker groups(VisibleLog live) {
    Map<String, List<String>> queues = new HashMap<>();
    live.queues()
        .forEach((queue, seen) -> {
          if (queue.startsWith(MixedLoad.PLAIN + "/")) {
            queues.put(queue, seen.stream().map(VisibleLog.Seen::key).toList());
          }
        });
    return new MessageOrderChecker(queues, ledger.orderedAcknowledged);
  }

  @Override
  public void close() {
    clients.forEach(Process::destroyForcibly);
  }
}
