package io.escrowmq.storage.raft.library;

import io.escrowmq.spi.storage.TimeSource;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates members without certificates, which must all be on one machine. Each member keeps a
 * secret file in its data directory and talks only to peers that can read that file, so all members
 * must run under one account.
 */
public final class MemberSecret implements MemberAuthentication {

  private static final Logger log = LoggerFactory.getLogger(MemberSecret.class);

  /** Limits the log to one line per minute for repeated failed attempts. */
  private static final long LOG_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  private final SecretFile file;
  private final String self;
  private final TimeSource clock;
  private final AtomicLong quietUntil;

  private MemberSecret(SecretFile file, String self, TimeSource clock) {

    this.file = file;
    this.self = self;

    this.clock = clock;
    this.quietUntil = new AtomicLong(clock.nanos());
  }

  /** Uses the secret in this folder, creating it if necessary. */
  public static MemberSecret in(Path folder, String self, TimeSource clock) throws IOException {
    return new MemberSecret(SecretFile.in(folder), self, clock);
  }

  SecretFile file() {
    return file;
  }

  String self() {
    return self;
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
