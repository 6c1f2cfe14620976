package io.escrowmq.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.impl.factory.MQClientInstance;
import org.apache.rocketmq.client.impl.producer.TopicPublishInfo;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.common.topic.TopicValidator;
import org.apache.rocketmq.remoting.RemotingClient;
import org.apache.rocketmq.remoting.exception.RemotingException;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.route.TopicRouteData;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests over the connections of an official producer and retries them until there is a response. Every request of this protocol is safe to retry. Thread-safe.
 */
final class Transport implements Requests {

  private static final Logger log = LoggerFactory.getLogger(Transport.class);

  /**
   * A topic whose route lists all brokers.
   */
  private static final String EVERY_BROKER = "EMQ_SYS_TX_JOINT";

  private static final int LOOKS_FOR_A_ROUTE = 4;
  private static final long FIRST_PAUSE_MS = 50;
  private static final long MAX_PAUSE_MS = 2_000;

  private final DefaultMQProducer producer;
  private final int timeoutMs;
  private final int tries;
  private final Duration patience;
  private final Set<String> met = ConcurrentHashMap.newKeySet();
  private final Set<String> openingByAdding = ConcurrentHashMap.newKeySet();

  /**
   * Creates a transport over a started producer.
   * @param timeoutMs the timeout of one attempt
   * @param patience the total timeout for all attempts of a request
   */
  Transport(DefaultMQProducer producer, int timeoutMs, int tries, Duration patience) {
    this.producer = producer;
    this.timeoutMs = timeoutMs;
    this.tries = tries;
    this.patience = patience;
  }

  @Override
  public List<MessageQueue> queues(String topic) {
    Map<String, TopicPublishInfo> routes =
        producer.getDefaultMQProducerImpl().getTopicPublishInfoTable();
    TopicPublishInfo known = routes.get(topic);
    if (known == null || !known.ok()) {
      // The official client periodically refreshes the routes in this table.
      routes.putIfAbsent(topic, new TopicPublishInfo());
      known = route(topic);
    }
    return List.copyOf(known.getMessageQueueList());
  }

  /**
   * Fetches a route from the name server, retrying only if there is no response. The official client's own lookup does not distinguish an unknown topic from a missing response, and logs an unknown topic as a failure.
   */
  private TopicPublishInfo route(String topic) {
    long beginNanos = System.nanoTime();
    for (int i = 0; i < LOOKS_FOR_A_ROUTE && leftMs(beginNanos) > 0; i++) {
      try {
        RemotingCommand answer =
            remoting()
                .invokeSync(
                    null, command(Codes.ROUTE, Map.of("topic", topic), null), leftMs(beginNanos));
        return answer.getCode() == Codes.SUCCESS && answer.getBody() != null
            ? learn(topic, TopicRouteData.decode(answer.getBody(), TopicRouteData.class))
            : new TopicPublishInfo();
      } catch (RemotingException e) {
        log.debug("The route lookup for {} failed", topic, e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return new TopicPublishInfo();
      }
    }
    return new TopicPublishInfo();
  }

  /**
   * Caches a route. The official client records broker addresses only during its own lookup, so that lookup is triggered if an address is new.
   */
  private TopicPublishInfo learn(String topic, TopicRouteData route) {
    boolean moved =
        route.getBrokerDatas().stream()
            .anyMatch(it -> {
              String address = instance().findBrokerAddressInPublish(it.getBrokerName());
              return address == null || !it.getBrokerAddrs().containsValue(address);
            });
    if (moved) {
      refresh(topic);
    }
    TopicPublishInfo queues = MQClientInstance.topicRouteData2TopicPublishInfo(topic, route);
    queues.setHaveTopicRouterInfo(true);
    producer.getDefaultMQProducerImpl().updateTopicPublishInfo(topic, queues);
    return queues;
  }

  @Override
  public RemotingCommand call(
      String broker, String topic, int code, Map<String, String> fields, byte @Nullable [] body)
      throws EscrowException {
    String last = "no address of broker " + broker + " is known";
    @Nullable Exception cause = null;
    long beginNanos = System.nanoTime();
    int i;
    for (i = 0; i == 0 || isWorthAnother(i, beginNanos); i++) {
      if (i > 0) {
        refresh(topic);
      }
      String address = instance().findBrokerAddressInPublish(broker);
      if (address == null) {
        continue;
      }
      try {
        RemotingCommand answer = once(address, command(code, fields, body), leftMs(beginNanos));
        if (answer.getCode() == Codes.SUCCESS) {
          learn(broker, code, answer);
          return answer;
        }
        last = answer.getCode() + ": " + answer.getRemark();
        cause = null;
        if (!Codes.retriable(answer.getCode())) {
          throw new EscrowException(
              Codes.kind(answer.getCode()), "request " + code + " was refused with " + last);
        }
      } catch (RemotingException e) {
        last = "" + e.getMessage();
        cause = e;
      }
    }
    String text =
        "request " + code + " to broker " + broker + " failed " + i + " times; last error: " + last;
    throw cause == null
        ? new EscrowException(EscrowException.Kind.OUTCOME_UNKNOWN, text)
        : new EscrowException(EscrowException.Kind.OUTCOME_UNKNOWN, text, cause);
  }

  private void learn(String broker, int code, RemotingCommand answer) {
    boolean tells = code == Codes.OPEN_TRANSACTION || code == Codes.VIEW_TRANSACTION;
    if (tells && answer.getExtFields() != null && answer.getExtFields().containsKey("addOpens")) {
      openingByAdding.add(broker);
    }
  }

  @Override
  public boolean opensByAdding(String broker) {
    return openingByAdding.contains(broker);
  }

  @Override
  public List<RemotingCommand> callAll(
      String broker, String topic, int code, List<Request> requests) throws EscrowException {
    @Nullable String address =
        requests.size() == 1 ? null : instance().findBrokerAddressInPublish(broker);
    List<CompletableFuture<RemotingCommand>> early = new ArrayList<>();
    if (address != null) {
      for (Request request : requests) {
        early.add(
            remoting()
                .invoke(address, command(code, request.fields(), request.bytes()), timeoutMs));
      }
    }
    List<RemotingCommand> answers = new ArrayList<>();
    for (int i = 0; i < requests.size(); i++) {
      @Nullable RemotingCommand answer = i < early.size() ? success(early.get(i)) : null;
      Request request = requests.get(i);
      answers.add(
          answer == null ? call(broker, topic, code, request.fields(), request.bytes()) : answer);
    }
    return answers;
  }

  /**
   * Returns the response, or null if the request did not succeed. The caller then retries the request, which reports the reason if it fails again.
   */
  private static @Nullable RemotingCommand success(CompletableFuture<RemotingCommand> early)
      throws EscrowException {
    try {
      RemotingCommand answer = early.get();
      return answer.getCode() == Codes.SUCCESS ? answer : null;
    } catch (ExecutionException e) {
      log.debug("Retrying a failed request", e);
      return null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EscrowException(
          EscrowException.Kind.OUTCOME_UNKNOWN, "interrupted while waiting for a response", e);
    }
  }

  /**
   * Registers this producer with every broker, including those it has never sent to, because any broker may have check-backs for transactions of earlier instances. The official client sends heartbeats to the brokers it has a route to, and each broker's name is a topic with a route. Synchronized, so that the brokers are known to every caller when this method returns.
   */
  synchronized void meetBrokers() {
    try {
      Set<String> brokers = brokers();
      boolean strangers = !met.containsAll(brokers);
      brokers.forEach(this::queues);
      if (strangers) {
        // Prefetch the route that is used for topics that do not exist yet.
        queues(TopicValidator.AUTO_CREATE_TOPIC_KEY_TOPIC);
        instance().sendHeartbeatToAllBrokerWithLock();
        for (String broker : brokers) {
          if (met.add(broker)) {
            greet(broker);
          }
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RemotingException | MQBrokerException | RuntimeException e) {
      // Retried soon. A send in the meantime reports the error to its caller.
      log.debug("Could not fetch the broker list from the name server", e);
    }
  }

  /**
   * Returns the names of all brokers. Servers without the {@link #EVERY_BROKER} route list their brokers only to users with permission to list the cluster.
   */
  private Set<String> brokers() throws InterruptedException, RemotingException, MQBrokerException {
    Set<String> routed =
        queues(EVERY_BROKER).stream().map(MessageQueue::getBrokerName).collect(Collectors.toSet());
    return routed.isEmpty()
        ? instance()
            .getMQClientAPIImpl()
            .getBrokerClusterInfo(timeoutMs)
            .getBrokerAddrTable()
            .keySet()
        : routed;
  }

  /**
   * Queries the broker's capabilities, so that the first transaction finds an open connection and needs no separate open request.
   */
  private void greet(String broker) throws InterruptedException {
    String address = instance().findBrokerAddressInPublish(broker);
    if (address == null) {
      return;
    }
    Map<String, String> fields = Map.of("producerGroup", producer.getProducerGroup());
    try {
      learn(
          broker,
          Codes.VIEW_TRANSACTION,
          remoting().invokeSync(address, command(Codes.VIEW_TRANSACTION, fields, null), timeoutMs));
    } catch (RemotingException e) {
      log.debug("Could not query the capabilities of broker {}; the first transaction will query them", broker, e);
    }
  }

  /**
   * Whether another attempt is allowed. Backs off first, unless the attempts are exhausted.
   */
  private boolean isWorthAnother(int done, long beginNanos) throws EscrowException {
    if (done >= tries) {
      return false;
    }
    pause(done);
    return leftMs(beginNanos) > 0;
  }

  /**
   * Returns the timeout for the next attempt of a request, or 0 or less if no time is left.
   */
  private long leftMs(long beginNanos) {
    long spentMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNanos);
    return Math.min(timeoutMs, patience.toMillis() - spentMs);
  }

  private RemotingCommand once(String address, RemotingCommand request, long limitMs)
      throws RemotingException, EscrowException {
    try {
      return remoting().invokeSync(address, request, limitMs);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EscrowException(
          EscrowException.Kind.OUTCOME_UNKNOWN, "interrupted while waiting for a response", e);
    }
  }

  private static RemotingCommand command(
      int code, Map<String, String> fields, byte @Nullable [] body) {
    RemotingCommand request = RemotingCommand.createRequestCommand(code, null);
    fields.forEach(request::addExtField);
    if (body != null) {
      request.setBody(body);
    }
    return request;
  }

  /**
   * Refreshes a route from the name server. If there is no response, the cached route is kept.
   */
  private void refresh(String topic) {
    try {
      instance().updateTopicRouteInfoFromNameServer(topic);
    } catch (IllegalStateException e) {
      // The official client throws this if it has no connection to the name server.
      log.debug("The route of {} could not be fetched", topic, e);
    }
  }

  private static void pause(int attempt) throws EscrowException {
    long pauseMs = Math.min(MAX_PAUSE_MS, FIRST_PAUSE_MS << Math.min(attempt, 10));
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMs));
    if (Thread.currentThread().isInterrupted()) {
      throw new EscrowException(
          EscrowException.Kind.OUTCOME_UNKNOWN, "interrupted between two attempts");
    }
  }

  private RemotingClient remoting() {
    return instance().getMQClientAPIImpl().getRemotingClient();
  }

  private MQClientInstance instance() {
    return producer.getDefaultMQProducerImpl().getMqClientFactory();
  }
}
