package io.escrowmq.spring.internal.client;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.SystemTls;
import io.escrowmq.receiver.internal.CheckpointedGroup;
import io.escrowmq.spring.ServerAddress;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The application's single client, shared by sends and listeners. Starts on first use. Thread-safe.
 */
public final class SharedClient implements AutoCloseable {
  /** The application's name in client and group names, if the settings name no group. */
  public static final String UNNAMED = "application";

  /** The request timeout, which is longer than a server restart or a failover takes. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(8);

  private final ServerAddress address;
  private final String group;
  private final boolean compressBatches;
  private volatile @Nullable EscrowClient client;
  private boolean closed;

  /**
   * Creates the holder without connecting.
   *
   * @param group identifies the application
   */
  public SharedClient(ServerAddress address, String group) {
    this(address, group, false);
  }

  public SharedClient(ServerAddress address, String group, boolean compressBatches) {
    this.compressBatches = compressBatches;
    this.address = address;
    this.group = group;
  }

  public ServerAddress address() {
    return address;
  }

  public String group() {
    return group;
  }

  /**
   * Returns the client, and starts it on first use. Throws {@link IllegalStateException} after
   * {@link #close}.
   */
  public EscrowClient get() {
    EscrowClient running = client;
    return running == null ? start() : running;
  }

  public Wire wire() {
    return new Wire(get());
  }

  /** Describes a consumer group of this application for its checkpoints. */
  public CheckpointedGroup checkpointed(String name, List<String> topics) {
    return new CheckpointedGroup(this::get, group, name, topics);
  }

  private synchronized EscrowClient start() {
    if (closed) {
      throw new IllegalStateException("the application is shutting down");
    }
    if (client == null) {
      client = settings().start();
    }
    return client;
  }

  private EscrowClient.Builder settings() {
    EscrowClient.Builder settings =
        EscrowClient.at(address.servers())
            .name(group + "-plain")
            .timeout(REQUEST_TIMEOUT)
            .compressBatches(compressBatches);
    if (!address.user().isEmpty()) {
      settings.user(address.user(), address.secret());
    }
    SSLContext tls = tlsOf(address);
    return tls == null ? settings : settings.tls(tls);
  }

  /** Waits for the requests in flight, and closes the client. */
  @Override
  public void close() {
    EscrowClient running;
    synchronized (this) {
      closed = true;
      running = client;
      client = null;
    }
    if (running != null) {
      running.close();
    }
  }

  /** Returns the context of an address, or that of the official client's system properties. */
  public static @Nullable SSLContext tlsOf(ServerAddress address) {
    return address.tls() == null && SystemTls.isEnabled() ? SystemTls.context() : address.tls();
  }
}
