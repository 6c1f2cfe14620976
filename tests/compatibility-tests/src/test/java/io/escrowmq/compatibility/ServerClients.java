package io.escrowmq.compatibility;

import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.PullResult;
import org.apache.rocketmq.client.consumer.PullStatus;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.RequestCode;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Accesses a server as its users do: through the official client, its admin requests, and REST. */
final class ServerClients implements AutoCloseable {
  static final String GROUP = "billing";
  static final int TIMEOUT_MS = 20_000;

  private static final int BATCH = 32;

  private static final AtomicInteger COUNTER = new AtomicInteger();
  private static final JsonMapper JSON = new JsonMapper();

  private final ServerProcess server;
  private final boolean cluster;
  private final String broker;
  private final int shard;

  /** The parameter that selects this shard in REST requests; empty without other shards. */
  private String brokerParameter = "";

  private final List<Runnable> onClose = new ArrayList<>();
  private final HttpClient http = HttpClient.newHttpClient();

  /**
   * Not a member of {@link #GROUP}: after a heartbeat, which goes to all shards, it would receive
   * check-backs, and those change the stored transactions before they are compared.
   */
  private final DefaultMQProducer producer = new DefaultMQProducer("writer", hook());

  private final DefaultMQPullConsumer consumer = new DefaultMQPullConsumer("reader", hook());
  private final DefaultMQAdminExt admin = new DefaultMQAdminExt(hook(), TIMEOUT_MS);

  /**
   * Waits until the server accepts messages. A replicating server becomes the leader shortly after
   * its start.
   */
  ServerClients(ServerProcess server) throws MQClientException, IOException, InterruptedException {
    this(server, 0);
  }

  /** Creates clients that use only the broker of one shard. */
  ServerClients(ServerProcess server, int shard)
      throws MQClientException, IOException, InterruptedException {
    this.server = server;
    this.shard = shard;
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> get("/api/v1/cluster").path("health").path("canSend").asBoolean());
    JsonNode shards = get("/api/v1/cluster/status").path("shards");
    this.cluster = !shards.isEmpty();
    this.broker = cluster ? shards.path(shard).path("address").asString() : server.remoting();
    this.brokerParameter = shards.size() > 1 ? "broker=" + brokerName() : "";
    producer.setSendMsgTimeout(TIMEOUT_MS);
    configure(producer);
    configure(consumer);
    configure(admin);
    producer.start();
    consumer.start();
    admin.start();
  }

  private static RPCHook hook() {
    return new AclClientRPCHook(new SessionCredentials(Engine.USER, Engine.SECRET));
  }

  private void configure(ClientConfig client) {
    client.setNamesrvAddr(server.nameServer());
    client.setInstanceName("door-" + COUNTER.incrementAndGet());
    client.setMqClientApiTimeout(TIMEOUT_MS);
  }

  /**
   * Whether the server is part of a cluster, whose name server stores no key-value configuration.
   */
  boolean isCluster() {
    return cluster;
  }

  boolean isFirstShard() {
    return shard == 0;
  }

  /** Keeps another client open for as long as these clients. */
  void onClose(Runnable closing) {
    onClose.add(closing);
  }

  /** Sends a message to the first queue of its topic. */
  SendResult send(Message message) throws Exception {
    return producer.send(message, queue(message.getTopic(), 0));
  }

  /** Sends in the name of {@link #GROUP}, without joining that group. */
  SendResult sendHalf(Message message) throws Exception {
    String own = producer.getProducerGroup();
    producer.setProducerGroup(GROUP);
    try {
      return send(message);
    } finally {
      producer.setProducerGroup(own);
    }
  }

  DefaultMQProducer producer() {
    return producer;
  }

  DefaultMQPullConsumer consumer() {
    return consumer;
  }

  /** Everything visible in a queue. */
  List<MessageExt> messages(MessageQueue queue) throws Exception {
    List<MessageExt> found = new ArrayList<>();
    PullResult result = consumer.pull(queue, "*", 0, BATCH);
    while (result.getPullStatus() == PullStatus.FOUND) {
      found.addAll(result.getMsgFoundList());
      result = consumer.pull(queue, "*", result.getNextBeginOffset(), BATCH);
    }
    return found;
  }

  /** Returns the bodies of all visible messages in the first queue of a topic. */
  List<String> bodies(String topic) throws Exception {
    return messages(queue(topic, 0)).stream()
        .map(message -> new String(message.getBody(), StandardCharsets.UTF_8))
        .toList();
  }

  /** Becomes a member of a group, with a subscription to its retries, but consumes nothing. */
  void join(String group) throws Exception {
    String heartbeat =
        """
        {"clientID":"member","consumerDataSet":[{"groupName":"%1$s","consumeType":"CONSUME_PASSIVELY",
         "messageModel":"CLUSTERING","consumeFromWhere":"CONSUME_FROM_FIRST_OFFSET","subscriptionDataSet":[
          {"topic":"%%RETRY%%%1$s","subString":"*","expressionType":"TAG","subVersion":1}]}]}
        """
            .formatted(group);
    call(RequestCode.HEART_BEAT, Map.of(), heartbeat.getBytes(StandardCharsets.UTF_8));
  }

  /** Creates a topic with one queue. */
  void createTopic(String topic) throws IOException, InterruptedException {
    ask("PUT", "/api/v1/topics/" + topic, "{\"queues\":1}");
  }

  /** Sends a message with a key to the first queue of a topic. */
  void send(String topic, String key, String body) throws Exception {
    Message message = StoreContent.message(topic, body);
    message.setKeys(key);
    send(message);
  }

  /** Returns the sum of a Prometheus metric's series. */
  long metric(String name) throws IOException, InterruptedException {
    return request("GET", "/actuator/prometheus", "")
        .lines()
        .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  DefaultMQAdminExt admin() {
    return admin;
  }

  MQClientAPIImpl api() {
    return producer.getDefaultMQProducerImpl().getMqClientFactory().getMQClientAPIImpl();
  }

  /** Returns the address of the broker's port. */
  String broker() {
    return broker;
  }

  /** Returns the name under which clients know the broker. */
  String brokerName() {
    return cluster ? "escrowmq-" + shard : "escrowmq";
  }

  MessageQueue queue(String topic, int number) {
    return new MessageQueue(topic, brokerName(), number);
  }

  /** Sends a request for which the client has no method, and fails if the server rejects it. */
  RemotingCommand call(int code, Map<String, String> fields) throws Exception {
    return call(code, fields, new byte[0]);
  }

  RemotingCommand call(int code, Map<String, String> fields, byte[] body) throws Exception {
    RemotingCommand request = RemotingCommand.createRequestCommand(code, null);
    request.setBody(body);
    fields.forEach(request::addExtField);
    RemotingCommand answer = api().getRemotingClient().invokeSync(broker(), request, TIMEOUT_MS);
    if (answer.getCode() != 0) {
      throw new IllegalStateException("request " + code + ": " + answer.getRemark());
    }
    return answer;
  }

  JsonNode get(String path) throws IOException, InterruptedException {
    return ask("GET", path, "");
  }

  /**
   * Sends a REST request and returns the response's JSON. Fails if the server rejects the request.
   */
  JsonNode ask(String method, String path, String json) throws IOException, InterruptedException {
    return JSON.readTree(request(method, path, json));
  }

  /** Posts without naming a broker. */
  JsonNode postToCluster(String path, String json) throws IOException, InterruptedException {
    return JSON.readTree(request("POST", path, json, ""));
  }

  JsonNode postToHttpPort(String path, String json) throws IOException, InterruptedException {
    return JSON.readTree(
        exchange("POST", "http://" + server.endpoint("httpMessages") + path, json));
  }

  private String request(String method, String path, String json)
      throws IOException, InterruptedException {
    return request(method, path, json, brokerParameter);
  }

  private String request(String method, String path, String json, String parameter)
      throws IOException, InterruptedException {
    String query = parameter.isEmpty() ? "" : (path.contains("?") ? "&" : "?") + parameter;
    return exchange(method, server.http() + path + query, json);
  }

  private String exchange(String method, String url, String json)
      throws IOException, InterruptedException {
    String user = Engine.USER + ":" + Engine.SECRET;
    HttpResponse<String> answer =
        http.send(
            HttpRequest.newBuilder(URI.create(url))
                .header("Content-Type", "application/json")
                .header(
                    "Authorization",
                    "Basic "
                        + Base64.getEncoder()
                            .encodeToString(user.getBytes(StandardCharsets.US_ASCII)))
                .method(method, HttpRequest.BodyPublishers.ofString(json))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    if (answer.statusCode() / 100 != 2) {
      throw new IllegalStateException(method + " " + url + ": " + answer.body());
    }
    return answer.body();
  }

  static JsonNode parse(String json) {
    return JSON.readTree(json);
  }

  /**
   * Shuts the clients down in the background, because each waits up to three seconds for one of its
   * threads.
   */
  @Override
  public void close() {
    onClose.forEach(Runnable::run);
    Thread.ofVirtual().start(producer::shutdown);
    Thread.ofVirtual().start(consumer::shutdown);
    Thread.ofVirtual().start(admin::shutdown);
  }
}
