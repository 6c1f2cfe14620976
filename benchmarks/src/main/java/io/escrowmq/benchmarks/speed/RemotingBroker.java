package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.RocketMqProcess;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.ServerGroup;
import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;
import io.escrowmq.benchmarks.speed.shared.MessageSender;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.process.ServerProcess;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.topic.TopicValidator;

/**
 * EscrowMQ or Apache RocketMQ, used through the light client. The official client creates the
 * topics and reads their offsets.
 */
final class RemotingBroker implements MeasuredBroker {

  static final int QUEUES = 8;

  private static final String TEMPLATE_TOPIC = TopicValidator.AUTO_CREATE_TOPIC_KEY_TOPIC;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int ADMIN_THREADS = 16;

  private final Servers servers;
  private final DefaultMQProducer admin;
  private final String brokerAddress;
  private final LightClients producer;
  private final Set<Long> stoppedPids = new HashSet<>();

  /** A separate client for consuming, so that sends do not queue behind responses to pulls. */
  private final LightClients consumer;

  /**
   * The running server processes of EscrowMQ or RocketMQ.
   *
   * @param firstEscrowMq the server whose MQTT listener and REST API are used; empty for RocketMQ
   * @param stopper stops the processes
   */
  private record Servers(
      String name,
      List<String> settings,
      List<Long> pids,
      Path directory,
      String nameServer,
      Optional<ServerProcess> firstEscrowMq,
      Runnable stopper) {}

  private RemotingBroker(Servers servers) throws Exception {
    this.servers = servers;
    this.admin =
        OfficialProducers.started(new DefaultMQProducer("bench-admin"), servers.nameServer());
    this.brokerAddress = awaitRoute(TEMPLATE_TOPIC);
    this.producer = new LightClients(servers.nameServer());
    this.consumer = new LightClients(servers.nameServer());
  }

  /**
   * Starts one EscrowMQ server for each list of arguments.
   *
   * @param extraFlags the user's JVM flags. With such flags the servers stop gracefully, so that a
   *     profiler writes its output
   */
  static RemotingBroker escrowMq(
      Path jar,
      Path folder,
      List<String> flags,
      List<String> extraFlags,
      List<List<String>> arguments)
      throws Exception {
    List<String> allFlags = Stream.concat(flags.stream(), extraFlags.stream()).toList();
    List<ServerProcess> members = ServerGroup.start(jar, folder, allFlags, arguments);
    return connect(
        new Servers(
            "EscrowMQ",
            List.of(
                "JVM: " + String.join(" ", allFlags),
                "server: " + String.join(" ", arguments.getFirst()).replace("--escrowmq.", "")),
            members.stream().map(ServerProcess::pid).toList(),
            folder,
            members.stream().map(ServerProcess::nameServer).collect(Collectors.joining(";")),
            Optional.of(members.getFirst()),
            () ->
                members.forEach(extraFlags.isEmpty() ? ServerProcess::kill : ServerProcess::stop)));
  }

  static RemotingBroker rocketMq(Path jars, Path folder) throws Exception {
    List<String> flags = ServerFlags.forPeer(ServerFlags.broker());
    RocketMqProcess process =
        new RocketMqProcess(jars, folder, true, RocketMqProcess.Kind.BROKER, flags);
    return connect(
        new Servers(
            "RocketMQ, SYNC_FLUSH",
            List.of("JVM: " + String.join(" ", flags)),
            List.of(process.pid()),
            folder,
            process.nameServer(),
            Optional.empty(),
            process::kill));
  }

  private static RemotingBroker connect(Servers servers) throws Exception {
    try {
      return new RemotingBroker(servers);
    } catch (Exception e) {
      servers.stopper().run();
      throw e;
    }
  }

  private MQClientAPIImpl api() {
    return OfficialProducers.clientOf(admin).getMQClientAPIImpl();
  }

  /** Waits until the name server knows a topic, and returns the address of the topic's broker. */
  private String awaitRoute(String topic) throws Exception {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      try {
        return String.valueOf(
            api()
                .getTopicRouteInfoFromNameServer(topic, TIMEOUT.toMillis())
                .getBrokerDatas()
                .getFirst()
                .getBrokerAddrs()
                .get(MixAll.MASTER_ID));
      } catch (MQClientException notYet) {
        if (System.nanoTime() - deadline > 0) {
          throw notYet;
        }
        TimeUnit.MILLISECONDS.sleep(20);
      }
    }
  }

  /** Returns the address for raw remoting frames. */
  InetSocketAddress address() {
    return socketAddress(brokerAddress);
  }

  InetSocketAddress mqttAddress() {
    return socketAddress(firstEscrowMq().endpoint("mqtt"));
  }

  private ServerProcess firstEscrowMq() {
    return servers
        .firstEscrowMq()
        .orElseThrow(() -> new IllegalStateException(name() + " has neither MQTT nor a REST API"));
  }

  private static InetSocketAddress socketAddress(String address) {
    int colon = address.lastIndexOf(':');
    return new InetSocketAddress(
        address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
  }

  /** Sets a quota of messages per second that clients may send to the topic. */
  void limitMessagesIn(TopicSpec topic, int perSecond) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create(firstEscrowMq().http() + "/api/v1/quotas/topics/" + topic.name()))
            .timeout(TIMEOUT)
            .header("Content-Type", "application/json")
            .PUT(HttpRequest.BodyPublishers.ofString("{\"messagesIn\":" + perSecond + "}"))
            .build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() != 200) {
        throw new IllegalStateException("the quota was refused: " + response.body());
      }
    }
  }

  /** Returns a sender that does not share its connection with those of {@link #sender}. */
  MessageSender secondSender(TopicSpec topic) {
    return consumer.sender(topic);
  }

  /** Creates topics that each contain one message. */
  void createUsedTopics(int count) throws Exception {
    try (EscrowClient client = EscrowClient.at(servers.nameServer()).timeout(TIMEOUT).start()) {
      ClientLoad.inThreads(
          ADMIN_THREADS,
          (thread, shouldContinue) -> {
            for (int i = thread; i < count && shouldContinue.getAsBoolean(); i += ADMIN_THREADS) {
              create("other-" + i);
              client.send(Outgoing.to("other-" + i, "first"));
            }
          });
    }
  }

  private void create(String topic) throws Exception {
    TopicConfig config = new TopicConfig(topic, QUEUES, QUEUES);
    api().createTopic(brokerAddress, TEMPLATE_TOPIC, config, TIMEOUT.toMillis());
  }

  /** Lets the log's size limit delete a topic's messages, which would wait for a first group. */
  void letExpire(TopicSpec topic) throws Exception {
    if (servers.firstEscrowMq().isPresent()) {
      TopicConfig config = new TopicConfig(topic.name(), QUEUES, QUEUES);
      config.setAttributes(Map.of("+reserve.time", "48"));
      api().createTopic(brokerAddress, TEMPLATE_TOPIC, config, TIMEOUT.toMillis());
    }
  }

  @Override
  public String name() {
    return servers.name();
  }

  @Override
  public List<String> settings() {
    return servers.settings();
  }

  @Override
  public List<ProcessHandle> processes() {
    return servers.pids().stream()
        .filter(pid -> !stoppedPids.contains(pid))
        .map(pid ->
            ProcessHandle.of(pid)
                .orElseThrow(() -> new IllegalStateException(name() + " has exited")))
        .toList();
  }

  @Override
  public Path directory() {
    return servers.directory();
  }

  @Override
  public void createTopic(TopicSpec topic) throws Exception {
    create(topic.name());
    String _ = awaitRoute(topic.name());
  }

  @Override
  public String bootstrapAddress() {
    return servers.nameServer();
  }

  @Override
  public MessageSender sender(TopicSpec topic) {
    return producer.sender(topic);
  }

  @Override
  public AutoCloseable read(TopicSpec topic, ReadListener listener) {
    return consumer.read(topic, listener);
  }

  @Override
  public long storedMessages(TopicSpec topic) throws MQClientException {
    return OfficialProducers.sumOfEndOffsets(admin, topic.name());
  }

  @Override
  public void discard(TopicSpec topic) {
    // There is nothing to do: all topics share one log, and only retention frees its space.
  }

  @Override
  public void stopLeader(TopicSpec topic) throws Exception {
    stoppedPids.add(firstEscrowMq().pid());
    firstEscrowMq().stop();
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      try {
        OfficialProducers.clientOf(admin).updateTopicRouteInfoFromNameServer(topic.name());
        long _ = storedMessages(topic);
        return;
      } catch (MQClientException | IllegalStateException notYet) {
        if (System.nanoTime() - deadline > 0) {
          throw notYet;
        }
        TimeUnit.MILLISECONDS.sleep(20);
      }
    }
  }

  @Override
  public void close() {
    try {
      consumer.close();
      producer.close();
      admin.shutdown();
    } finally {
      servers.stopper().run();
    }
  }
}
