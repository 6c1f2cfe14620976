package io.escrowmq.benchmarks.growth;

import static io.escrowmq.benchmarks.growth.GrowthServer.require;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.nio.channels.Channels;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.RequestCode;
import org.apache.rocketmq.remoting.protocol.ResponseCode;
import org.apache.rocketmq.remoting.protocol.filter.FilterAPI;
import org.apache.rocketmq.remoting.protocol.heartbeat.ConsumeType;
import org.apache.rocketmq.remoting.protocol.heartbeat.ConsumerData;
import org.apache.rocketmq.remoting.protocol.heartbeat.HeartbeatData;
import org.apache.rocketmq.remoting.protocol.heartbeat.MessageModel;
import org.apache.rocketmq.remoting.protocol.heartbeat.ProducerData;

/**
 * Grows the number of remoting connections. Each is an instance of a service, and registers a
 * producer and a consumer with the heartbeat of the official client.
 */
final class ConnectionGrowthScenario extends GrowthScenario {
  private static final int INSTANCES_PER_SERVICE = 10;
  private static final int WARM_UP = 1_000;

  private final Map<Integer, Socket> connections = new ConcurrentHashMap<>();
  private final String topic;

  ConnectionGrowthScenario(GrowthServer server) throws Exception {
    super(server, "connections, ten in each group", 100);
    topic = server.newTopic();
  }

  @Override
  void warmUp() throws Exception {
    for (int round = 0; round < WARM_UP / INSTANCES_PER_SERVICE; round++) {
      create(0, INSTANCES_PER_SERVICE);
      close();
    }
  }

  @Override
  void create(int from, int to) throws Exception {
    URI address = URI.create("tcp://" + broker);
    GrowthServer.inParallel(
        from,
        to,
        number -> {
          Socket socket = new Socket(address.getHost(), address.getPort());
          connections.put(number, socket);
          socket.setSoTimeout((int) GrowthServer.REQUEST_TIMEOUT_MS);
          sendHeartbeat(number);
        });
  }

  private void sendHeartbeat(int number) throws Exception {
    Socket socket = Objects.requireNonNull(connections.get(number));
    RemotingCommand request = RemotingCommand.createRequestCommand(RequestCode.HEART_BEAT, null);
    request.setBody(heartbeat(number).encode());
    Channels.newChannel(socket.getOutputStream()).write(request.encode());
    DataInputStream in = new DataInputStream(socket.getInputStream());
    RemotingCommand frame;
    // The broker also sends requests, which announce changes of the group's members.
    do {
      frame = RemotingCommand.decode(in.readNBytes(in.readInt()));
    } while (!frame.isResponseType());
    require(frame.getCode() == ResponseCode.SUCCESS, String.valueOf(frame.getRemark()));
  }

  private HeartbeatData heartbeat(int number) throws Exception {
    String service = "service-" + number / INSTANCES_PER_SERVICE;
    ProducerData producer = new ProducerData();
    producer.setGroupName(service);
    ConsumerData consumer = new ConsumerData();
    consumer.setGroupName(service);
    consumer.setConsumeType(ConsumeType.CONSUME_PASSIVELY);
    consumer.setMessageModel(MessageModel.CLUSTERING);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.getSubscriptionDataSet().add(FilterAPI.buildSubscriptionData(topic, "*"));
    consumer.getSubscriptionDataSet().forEach(subscription -> subscription.setSubVersion(1));
    HeartbeatData heartbeat = new HeartbeatData();
    heartbeat.setClientID("instance-" + number);
    heartbeat.getProducerDataSet().add(producer);
    heartbeat.getConsumerDataSet().add(consumer);
    return heartbeat;
  }

  @Override
  List<TimedQuery> queries() {
    return List.of(
        TimedQuery.overAll(
            "a heartbeat of each",
            () -> GrowthServer.inParallel(0, currentSize(), this::sendHeartbeat)),
        TimedQuery.overAll(
            "page of clients (REST)", () -> server.get("/api/v1/clients?limit=50", "instance-")),
        unrelatedSend());
  }

  @Override
  public void close() {
    try {
      for (Socket socket : connections.values()) {
        socket.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    connections.clear();
  }
}
