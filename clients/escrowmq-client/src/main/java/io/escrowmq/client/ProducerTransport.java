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
import org.apache.rocketmq.remoting.exception.RemotingConnectException;
import org.apache.rocketmq.remoting.exception.RemotingException;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.route.TopicRouteData;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests over the connections of an official producer and retries them until there is a
 * response. Every request in {@code TransactionCodes} is safe to retry. Thread-safe.
 */
final class ProducerTransport implements TransactionTransport {

  private static final Logger log = LoggerFactory.getLogger(ProducerTransport.class);

  /** A topic whose route lists all brokers. */
  private static final String ALL_BROKERS_TOPIC = "EMQ_SYS_TX_JOINT";

  private static final int MAX_ROUTE_LOOKUPS = 4;
  private static final long INITIAL_BACKOFF_MS = 50;
  private static final long MAX_BACKOFF_MS = 2_000;

  private final DefaultMQProducer producer;
  private final int timeoutMs;
  private final int maxAttempts;
  private final Duration retryTimeout;
  private final Set<String> knownBrokers = ConcurrentHashMap.newKeySet();
  private final Set<String> implicitOpenBrokers = ConcurrentHashMap.newKeySet();

  /**
   * Creates a transport over a started producer.
   *
   * @param timeoutMs the timeout of one attempt
   * @param retryTimeout the total timeout for all attempts of a request
   */
  ProducerTransport(
      DefaultMQProducer producer, int timeoutMs, int maxAttempts, Duration retryTimeout) {
    this.producer = producer;
    this.timeoutMs = timeoutMs;
    this.maxAttempts = maxAttempts;
    this.retryTimeout = retryTimeout;
  }

  @Override
  public List<MessageQueue> queues(String topic) {
    Map<String, TopicPublishInfo> routes =
        producer.getDefaultMQProducerImpl().getTopicPublishInfoTable();
    TopicPublishInfo known = routes.get(topic);
    if (known == null || !known.ok()) {
      // Add an entry for the topic, so that the official client refreshes its route periodically.
      routes.putIfAbsent(topic, new TopicPublishInfo());
      known = route(topic);
    }
    return List.copyOf(known.getMessageQueueList());
  }

  /**
   * Fetches a route from the name server, retrying only if there is no response. The official
   * client's own lookup does not distinguish an unknown topic from a missing response, and logs an
   * unknown topic as a failure.
   */
  private TopicPublishInfo route(String topic) {
    long beginNanos = System.nanoTime();
    for (int i = 0; i < MAX_ROUTE_LOOKUPS && attemptTimeoutMs(beginNanos) > 0; i++) {
      try {
        RemotingCommand response =
            remoting()
                .invokeSync(
                    null,
                    command(TransactionCodes.ROUTE, Map.of("topic", topic), null),
                    attemptTimeoutMs(beginNanos));
        return response.getCode() == TransactionCodes.SUCCESS && response.getBody() != null
            ? updateCache(topic, TopicRouteData.decode(response.getBody(), TopicRouteData.class))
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
   * Stores a route in the official client's cache. The official client learns broker addresses only
   * from its own route lookups, so this method triggers such a lookup if the route has an unknown
   * address.
   */
  private TopicPublishInfo updateCache(String topic, TopicRouteData route) {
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
    return call(broker, topic, code, fields, body, false);
  }

  /**
   * Sends a request with retries.
   *
   * @param sentBefore whether the caller has made an attempt that may have taken effect
   */
  private RemotingCommand call(
      String broker,
      String topic,
      int code,
      Map<String, String> fields,
      byte @Nullable [] body,
      boolean sentBefore)
      throws EscrowException {
    boolean mayHaveTakenEffect = sentBefore;
    String lastError = "no address of broker " + broker + " is known";
    @Nullable Exception cause = null;
    long beginNanos = System.nanoTime();
    int i;
    for (i = 0; i == 0 || backOffForRetry(i, beginNanos); i++) {
      if (i > 0) {
        refresh(topic);
      }
      String address = instance().findBrokerAddressInPublish(broker);
      if (address == null) {
        continue;
      }
      try {
        RemotingCommand response =
            invokeOnce(address, command(code, fields, body), attemptTimeoutMs(beginNanos));
        if (response.getCode() == TransactionCodes.SUCCESS) {
          recordCapabilities(broker, code, response);
          return response;
        }
        lastError = response.getCode() + ": " + response.getRemark();
        cause = null;
        if (!TransactionCodes.retriable(response.getCode())) {
          throw rejection(code, response.getCode(), lastError, mayHaveTakenEffect);
        }
        mayHaveTakenEffect |= mayHaveTakenEffect(response);
      } catch (RemotingException e) {
        mayHaveTakenEffect |= !(e instanceof RemotingConnectException);
        lastError = "" + e.getMessage();
        cause = e;
      }
    }
    String text =
        "request "
            + code
            + " to broker "
            + broker
            + " failed "
            + i
            + " times; last error: "
            + lastError;
    throw cause == null
        ? new EscrowException(EscrowException.Kind.OUTCOME_UNKNOWN, text)
        : new EscrowException(EscrowException.Kind.OUTCOME_UNKNOWN, text, cause);
  }

  /** Whether the server may have applied a request although the response reports a failure. */
  private static boolean mayHaveTakenEffect(RemotingCommand response) {
    return response.getCode() == TransactionCodes.SERVICE_NOT_AVAILABLE
        || response.getCode() == TransactionCodes.SYSTEM_ERROR;
  }

  /**
   * Returns the exception for a final error response. A refusal applies only to the last attempt,
   * so the outcome is unknown if an earlier attempt may have taken effect.
   */
  private static EscrowException rejection(
      int code, int responseCode, String error, boolean mayHaveTakenEffect) {
    EscrowException.Kind kind = TransactionCodes.kind(responseCode);
    String text = "request " + code + " was refused with " + error;
    return kind == EscrowException.Kind.REFUSED && mayHaveTakenEffect
        ? new EscrowException(
            EscrowException.Kind.OUTCOME_UNKNOWN,
            text + "; an earlier attempt may have taken effect")
        : new EscrowException(kind, text);
  }

  private void recordCapabilities(String broker, int code, RemotingCommand response) {
    boolean hasCapabilities =
        code == TransactionCodes.OPEN_TRANSACTION || code == TransactionCodes.VIEW_TRANSACTION;
    if (hasCapabilities
        && response.getExtFields() != null
        && response.getExtFields().containsKey("addOpens")) {
      implicitOpenBrokers.add(broker);
    }
  }

  @Override
  public boolean opensImplicitly(String broker) {
    return implicitOpenBrokers.contains(broker);
  }

  @Override
  public List<RemotingCommand> callAll(
      String broker, String topic, int code, List<Request> requests) throws EscrowException {
    @Nullable String address =
        requests.size() == 1 ? null : instance().findBrokerAddressInPublish(broker);
    List<CompletableFuture<RemotingCommand>> pipelined = new ArrayList<>();
    if (address != null) {
      for (Request request : requests) {
        pipelined.add(
            remoting()
                .invoke(address, command(code, request.fields(), request.bytes()), timeoutMs));
      }
    }
    List<RemotingCommand> responses = new ArrayList<>();
    for (int i = 0; i < requests.size(); i++) {
      Request request = requests.get(i);
      responses.add(
          i < pipelined.size()
              ? awaitOrRetry(pipelined.get(i), broker, topic, code, request)
              : call(broker, topic, code, request.fields(), request.bytes()));
    }
    return responses;
  }

  /**
   * Waits for the response to a pipelined request, and retries the request if it failed. If the
   * retry also fails, the exception describes the failure of the retry.
   */
  private RemotingCommand awaitOrRetry(
      CompletableFuture<RemotingCommand> pipelined,
      String broker,
      String topic,
      int code,
      Request request)
      throws EscrowException {
    try {
      RemotingCommand response = pipelined.get();
      return response.getCode() == TransactionCodes.SUCCESS
          ? response
          : call(
              broker, topic, code, request.fields(), request.bytes(), mayHaveTakenEffect(response));
    } catch (ExecutionException e) {
      log.debug("Retrying a failed request", e);
      return call(
          broker,
          topic,
          code,
          request.fields(),
          request.bytes(),
          !(e.getCause() instanceof RemotingConnectException));
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  /**
   * Registers this producer with every broker, because any broker may have check-backs for
   * transactions of the group's earlier instances. The official client sends heartbeats only to
   * brokers in a known route, so this method looks up each broker's name, which is also a topic on
   * that broker. Synchronized, so that the brokers are known to every caller when this method
   * returns.
   */
  synchronized void discoverBrokers() {
    try {
      Set<String> brokers = brokers();
      boolean hasNewBrokers = !knownBrokers.containsAll(brokers);
      brokers.forEach(this::queues);
      if (hasNewBrokers) {
        // Prefetch the route that is used for topics that do not exist yet.
        queues(TopicValidator.AUTO_CREATE_TOPIC_KEY_TOPIC);
        instance().sendHeartbeatToAllBrokerWithLock();
        for (String broker : brokers) {
          if (knownBrokers.add(broker)) {
            queryCapabilities(broker);
          }
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RemotingException | MQBrokerException | RuntimeException e) {
      // The discovery is repeated soon. A send in the meantime reports the error to its caller.
      log.debug("Could not fetch the broker list from the name server", e);
    }
  }

  /**
   * Returns the names of all brokers, from the route of {@link #ALL_BROKERS_TOPIC}. For an older
   * server without that route, falls back to the cluster information, which requires an additional
   * permission.
   */
  private Set<String> brokers() throws InterruptedException, RemotingException, MQBrokerException {
    Set<String> routed =
        queues(ALL_BROKERS_TOPIC).stream()
            .map(MessageQueue::getBrokerName)
            .collect(Collectors.toSet());
    return routed.isEmpty()
        ? instance()
            .getMQClientAPIImpl()
            .getBrokerClusterInfo(timeoutMs)
            .getBrokerAddrTable()
            .keySet()
        : routed;
  }

  /**
   * Queries the broker's capabilities, so that the first transaction finds an open connection and
   * needs no separate open request.
   */
  private void queryCapabilities(String broker) throws InterruptedException {
    String address = instance().findBrokerAddressInPublish(broker);
    if (address == null) {
      return;
    }
    Map<String, String> fields = Map.of("producerGroup", producer.getProducerGroup());
    try {
      recordCapabilities(
          broker,
          TransactionCodes.VIEW_TRANSACTION,
          remoting()
              .invokeSync(
                  address, command(TransactionCodes.VIEW_TRANSACTION, fields, null), timeoutMs));
    } catch (RemotingException e) {
      log.debug(
          "Could not query the capabilities of broker {}; the first transaction will query them",
          broker,
          e);
    }
  }

  /** Whether another attempt is allowed. Backs off first, unless the attempts are exhausted. */
  private boolean backOffForRetry(int attempts, long beginNanos) throws EscrowException {
    if (attempts >= maxAttempts) {
      return false;
    }
    backOff(attempts);
    return attemptTimeoutMs(beginNanos) > 0;
  }

  /** Returns the timeout for the next attempt of a request, or 0 or less if no time is left. */
  private long attemptTimeoutMs(long beginNanos) {
    long spentMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNanos);
    return Math.min(timeoutMs, retryTimeout.toMillis() - spentMs);
  }

  private RemotingCommand invokeOnce(String address, RemotingCommand request, long limitMs)
      throws RemotingException, EscrowException {
    try {
      return remoting().invokeSync(address, request, limitMs);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  private static EscrowException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return new EscrowException(
        EscrowException.Kind.OUTCOME_UNKNOWN, "interrupted while waiting for a response", cause);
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

  /** Refreshes a route from the name server. If there is no response, the cached route is kept. */
  private void refresh(String topic) {
    try {
      instance().updateTopicRouteInfoFromNameServer(topic);
    } catch (IllegalStateException e) {
      // The official client throws this if it has no connection to the name server.
      log.debug("The route of {} could not be fetched", topic, e);
    }
  }

  private static void backOff(int attempt) throws EscrowException {
    long backoffMs = Math.min(MAX_BACKOFF_MS, INITIAL_BACKOFF_MS << Math.min(attempt, 10));
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(backoffMs));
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
