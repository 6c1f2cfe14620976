package io.escrowmq.client;

import io.escrowmq.light.internal.SystemTls;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.impl.MQClientManager;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.RPCHook;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens multi-message transactions and responds to the server's check-backs for them. Use one
 * instance per producer group and process. Thread-safe.
 *
 * <pre>{@code
 * try (EscrowTransactions transactions =
 *     EscrowTransactions.builder("transfers", "127.0.0.1:9876")
 *         .checkListener(key -> journal.outcomeOf(key))
 *         .topics(List.of("debits", "credits"))
 *         .start()) {
 *   EscrowTransaction transaction = transactions.open(transferId);
 *   transaction.send(new Message("debits", debit));
 *   transaction.send(new Message("credits", credit));
 *   journal.commitLocally(transferId);
 *   transaction.commit();
 * }
 * }</pre>
 */
public final class EscrowTransactions implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(EscrowTransactions.class);

  private static final int DISCOVERY_INTERVAL_SECONDS = 10;

  private final TransactionMQProducer producer;
  private final ProducerTransport transport;
  private final ScheduledExecutorService discoveryExecutor =
      Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "escrowmq-brokers");
        thread.setDaemon(true);
        return thread;
      });

  private EscrowTransactions(TransactionMQProducer producer, ProducerTransport transport) {
    this.producer = producer;
    this.transport = transport;
    Future<?> unused =
        discoveryExecutor.scheduleWithFixedDelay(
            transport::discoverBrokers, 0, DISCOVERY_INTERVAL_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Returns a new builder.
   *
   * @param producerGroup the group whose members decide transactions and receive check-backs
   * @param nameServer {@code host:port}, or several separated by semicolons
   */
  public static Builder builder(String producerGroup, String nameServer) {
    return new Builder(producerGroup, nameServer);
  }

  /**
   * Creates a transaction. Nothing is sent before the first message.
   *
   * @param key identifies the transaction in check-backs; must be unique within the group, never
   *     reused, and 1 to 255 bytes of UTF-8
   */
  public EscrowTransaction open(String key) {
    return new EscrowTransaction(transport, producer.getProducerGroup(), key);
  }

  /**
   * Returns a warm-up transaction, which accepts messages and a decision but sends them to no
   * server. The first transaction of a process spends most of its time loading classes and opening
   * connections; running a warm-up transaction does both in advance.
   */
  public EscrowTransaction rehearsal() {
    transport.discoverBrokers();
    return new EscrowTransaction(new WarmUpTransport(), producer.getProducerGroup(), "rehearsal");
  }

  /** Stops responding to check-backs and closes the connections. Open transactions stay open. */
  @Override
  public void close() {
    discoveryExecutor.shutdownNow();
    ClientShutdown.of(producer);
  }

  /** Configures and starts an {@link EscrowTransactions} instance. Not thread-safe. */
  public static final class Builder {

    /**
     * The timeout of one route lookup is at most the retry timeout divided by this number, so that
     * an unresponsive name server cannot use up the whole retry timeout.
     */
    private static final int MIN_ROUTE_LOOKUPS = 4;

    private final String producerGroup;
    private final String nameServer;
    private CheckListener listener = key -> LocalOutcome.UNKNOWN;
    private List<String> topics = List.of();
    private @Nullable RPCHook hook;
    private @Nullable String instanceName;
    private @Nullable Boolean tls;
    private @Nullable SSLContext tlsContext;
    private int timeoutMs = 3_000;
    private int maxAttempts = 8;
    private Duration retryTimeout = Duration.ofDays(1);

    private Builder(String producerGroup, String nameServer) {
      this.producerGroup = producerGroup;
      this.nameServer = nameServer;
    }

    /**
     * Sets the listener that responds to check-backs. Without a listener, every response is
     * "unknown".
     */
    public Builder checkListener(CheckListener checks) {
      listener = checks;
      return this;
    }

    /**
     * Sets the topics that transactions will send to, so that their routes are fetched before the
     * first transaction. If topics are set, {@link #start} fails when no server can be reached.
     */
    public Builder topics(List<String> names) {
      topics = List.copyOf(names);
      return this;
    }

    /** Sets the hook that signs requests, as in the official client: {@code AclClientRPCHook}. */
    public Builder rpcHook(RPCHook signer) {
      hook = signer;
      return this;
    }

    /**
     * Sets whether connections use TLS; the default is the system property {@code tls.enable}. A
     * server's certificate must name its host, and be trusted by {@code tls.client.trustCertPath}
     * or else by the JDK.
     */
    public Builder tls(boolean encrypted) {
      tls = encrypted;
      return this;
    }

    /** Enables TLS with a context that trusts the servers, such as that of an SSL bundle. */
    public Builder tls(SSLContext context) {
      tlsContext = Objects.requireNonNull(context, "context");
      return tls(true);
    }

    /**
     * Sets the official client's instance name, which distinguishes several clients in one process.
     */
    public Builder instanceName(String name) {
      instanceName = name;
      return this;
    }

    /**
     * Sets the timeout of each attempt and the maximum number of attempts per request. The backoff
     * between attempts is at most 2 s.
     *
     * @param eachMs the timeout per attempt in milliseconds, at least 1
     * @param attempts the maximum number of attempts, at least 1
     */
    public Builder timeouts(int eachMs, int attempts) {
      if (eachMs < 1 || attempts < 1) {
        throw new IllegalArgumentException("timeout and attempts must be at least 1");
      }
      timeoutMs = eachMs;
      maxAttempts = attempts;
      return this;
    }

    /**
     * Sets the total time for which a request is retried while no server responds, unless the
     * attempts are exhausted first.
     *
     * @param retryTimeout the retry timeout; must be positive
     */
    public Builder retryTimeout(Duration retryTimeout) {
      if (retryTimeout.isNegative() || retryTimeout.isZero()) {
        throw new IllegalArgumentException(
            "the retry timeout must be more than 0, not " + retryTimeout);
      }
      this.retryTimeout = retryTimeout;
      return this;
    }

    /**
     * Starts the client and connects to the servers.
     *
     * @throws MQClientException if the official client fails to start
     */
    public EscrowTransactions start() throws MQClientException {
      TransactionMQProducer producer = new TransactionMQProducer(producerGroup, hook, topics);
      producer.setNamesrvAddr(nameServer);
      if (instanceName != null) {
        producer.setInstanceName(instanceName);
      }
      if (tls != null) {
        producer.setUseTLS(tls);
      }
      // Shorten the timeout of route lookups, because their time counts against the retry timeout.
      long lookupTimeoutMs = Math.max(1, retryTimeout.toMillis() / MIN_ROUTE_LOOKUPS);
      producer.setMqClientApiTimeout(
          (int) Math.min(producer.getMqClientApiTimeout(), lookupTimeoutMs));
      producer.setTransactionListener(new CheckListenerAdapter(listener));
      if (producer.isUseTLS()) {
        verifyServers(producer);
      }
      producer.start();
      return new EscrowTransactions(
          producer, new ProducerTransport(producer, timeoutMs, maxAttempts, retryTimeout));
    }

    /** Creates the producer's connections in advance, apart from those of other clients. */
    private void verifyServers(TransactionMQProducer producer) {
      SSLContext context = tlsContext == null ? SystemTls.context() : tlsContext;
      producer.setInstanceName(producer.getInstanceName() + "#" + UUID.randomUUID());
      VerifyingSslContext.install(
          context,
          MQClientManager.getInstance()
              .getOrCreateMQClientInstance(producer, hook)
              .getMQClientAPIImpl()
              .getRemotingClient());
    }
  }

  /** Adapts the official client's check-backs to a {@link CheckListener}. */
  record CheckListenerAdapter(CheckListener listener) implements TransactionListener {

    @Override
    public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
      throw new IllegalStateException("this producer sends no half messages");
    }

    @Override
    public LocalTransactionState checkLocalTransaction(MessageExt message) {
      String key = message.getTransactionId();
      try {
        return switch (listener.check(key)) {
          case COMMIT -> LocalTransactionState.COMMIT_MESSAGE;
          case ROLLBACK -> LocalTransactionState.ROLLBACK_MESSAGE;
          case UNKNOWN -> LocalTransactionState.UNKNOW;
        };
      } catch (RuntimeException e) {
        log.warn(
            "The check listener failed for transaction {}; the server will check back again later",
            key,
            e);
        return LocalTransactionState.UNKNOW;
      }
    }
  }
}
