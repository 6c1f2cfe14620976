package io.escrowmq.storage.raft.library;

import io.escrowmq.spi.storage.TimeSource;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates members without certificates, which must all be on one machine. Each member keeps a
 * secret file in its data directory and talks only to peers that can read that file, so all members
 * must run under one account.
 *
 * <p>Members of earlier releases do not authenticate. While the group may contain such members, an
 * unauthenticated connection is accepted if the operating system reports that this member's own
 * account owns its other end.
 */
public final class MemberSecret implements MemberAuthentication {

  private static final Logger log = LoggerFactory.getLogger(MemberSecret.class);

  /** Limits the log to one line per minute for repeated failed attempts. */
  private static final long LOG_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  private final SecretFile file;
  private final String self;
  private final Supplier<? extends Collection<String>> others;
  private final TimeSource clock;
  private final SocketOwnerLookup sockets = new SocketOwnerLookup();
  private final Set<String> authenticated = ConcurrentHashMap.newKeySet();
  private final AtomicLong quietUntil;

  private MemberSecret(
      SecretFile file,
      String self,
      Supplier<? extends Collection<String>> others,
      TimeSource clock) {
    this.file = file;
    this.self = self;
    this.others = others;
    this.clock = clock;
    this.quietUntil = new AtomicLong(clock.nanos());
  }

  /**
   * Uses the secret in this folder, creating it if necessary. {@code others} supplies the current
   * addresses of the other members.
   */
  public static MemberSecret in(
      Path folder, String self, Supplier<? extends Collection<String>> others, TimeSource clock)
      throws IOException {
    return new MemberSecret(SecretFile.in(folder), self, others, clock);
  }

  SecretFile file() {
    return file;
  }

  String self() {
    return self;
  }

  /** Records that a member has authenticated. */
  void onAuthenticated(String member) {
    if (authenticated.add(member)) {
      log.debug("member {} has authenticated with this member's secret", member);
    }
  }

  /** Whether a caller that does not authenticate is a member of an earlier release. */
  boolean isLegacyMember(Channel caller) {
    return !authenticated.containsAll(others.get())
        && caller.remoteAddress() instanceof InetSocketAddress there
        && caller.localAddress() instanceof InetSocketAddress here
        && sockets.isOwnCaller(there, here);
  }

  /** Whether a listener that does not support secrets is a member of an earlier release. */
  boolean isLegacyListener(Channel listener) {
    return listener.remoteAddress() instanceof InetSocketAddress there
        && sockets.isOwnListener(there);
  }

  /** Logs a rejected connection. */
  void logRefusal(Channel caller, String reason) {
    long now = clock.nanos();
    long until = quietUntil.get();
    if (now - until >= 0 && quietUntil.compareAndSet(until, now + LOG_INTERVAL_NANOS)) {
      log.warn(
          "{} was refused at the members' port: {}. Members without certificates must run"
              + " under the same account on one machine; otherwise give them certificates"
              + " (escrowmq.storage.raft.tls-certificate)",
          caller.remoteAddress(),
          reason);
    }
  }

  /** Does nothing, because the file is read again for each connection. */
  @Override
  public void refresh() {}

  @Override
  public List<ChannelHandler> accepting() {
    return List.of(new ServerHandshake(this));
  }

  @Override
  public List<ChannelHandler> connecting() {
    PreAuthWriteBuffer writes = new PreAuthWriteBuffer();
    return List.of(new ClientHandshake(this, writes), writes);
  }
}
