package io.escrowmq.links.connector;

import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.links.LinkEngine;
import io.escrowmq.links.protocol.FindRequest;
import io.escrowmq.links.protocol.LinkCodec;
import io.escrowmq.links.protocol.RemoteEndpoint;
import io.escrowmq.links.protocol.SiteReport;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.links.LinkCall;
import io.escrowmq.spi.storage.TimeSource;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/** The settings and services that all threads of one link to another site share. */
final class LinkContext {

  private final String ownSite;
  private final LinkSettings settings;
  private final LinkEngine engine;
  private final TimeSource time;
  private final LinkThreads threads;
  private final RateLimiter outboundRate;
  private final RateLimiter inboundRate;
  private final Lock sessionLock;

  LinkContext(
      String ownSite,
      LinkSettings settings,
      LinkEngine engine,
      TimeSource time,
      LinkThreads threads,
      RateLimiter outboundRate,
      RateLimiter inboundRate,
      Lock sessionLock) {
    this.ownSite = ownSite;
    this.settings = settings;
    this.engine = engine;
    this.time = time;
    this.threads = threads;
    this.outboundRate = outboundRate;
    this.inboundRate = inboundRate;
    this.sessionLock = sessionLock;
  }

  String ownSite() {
    return ownSite;
  }

  LinkSettings settings() {
    return settings;
  }

  LinkEngine engine() {
    return engine;
  }

  TimeSource time() {
    return time;
  }

  LinkThreads threads() {
    return threads;
  }

  RateLimiter outboundRate() {
    return outboundRate;
  }

  RateLimiter inboundRate() {
    return inboundRate;
  }

  Lock sessionLock() {
    return sessionLock;
  }

  static LinkContext of(String ownSite, LinkSettings settings, LinkEngine engine, TimeSource time) {
    return new LinkContext(
        ownSite,
        settings,
        engine,
        time,
        new LinkThreads(settings.site()),
        new RateLimiter(settings.maxBytesPerSecond(), time),
        new RateLimiter(settings.maxBytesPerSecond(), time),
        new ReentrantLock());
  }

  /** Connects to one of the name servers; successive attempts try all of them. */
  LinkConnection connectToNameServer(int attempt) {
    List<String> addresses = settings.remote().addresses();
    return new LinkConnection(
        addresses.get(Math.floorMod(attempt, addresses.size())),
        settings.remote(),
        attempt / addresses.size());
  }

  /** Sends a request, and counts the bytes of a batch against the rate limit. */
  byte[] call(LinkConnection connection, LinkCall call, byte[] body, int waitMs) {
    long startNanos = time.nanos();
    if (call == LinkCall.STORE) {
      outboundRate.record(startNanos, body.length);
    }
    InboundFrame frame =
        connection.call(
            new OutboundRequest(call.code()).with("site", ownSite).withBody(body), waitMs);
    if (call == LinkCall.FIND && frame.code() == ProtocolCodes.NOT_SUPPORTED) {
      // A receiver before 2.0 gets all possible copies, so that the link continues.
      return LinkCodec.encode(FindRequest.Response.NONE::write);
    }
    ByteBuffer response = connection.require(frame).body();
    byte[] bytes = new byte[response.remaining()];
    response.get(bytes);
    if (call == LinkCall.READ) {
      inboundRate.record(waitMs == 0 ? startNanos : time.nanos(), bytes.length);
    }
    return bytes;
  }

  /**
   * Exchanges status reports with the other server, and verifies that it belongs to the expected
   * site.
   */
  SiteReport exchangeReports(LinkConnection connection, SiteReport own) {
    SiteReport response =
        new RemoteEndpoint((call, body, waitMs) -> call(connection, call, body, waitMs))
            .report(own);
    if (!response.site().equals(settings.site())) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the link is named %s, but its servers belong to the site %s"
              .formatted(settings.site(), response.site()),
          "Name the link after the escrowmq.site of the other servers, or correct their addresses.");
    }
    engine.onReportResponse(response);
    return response;
  }
}
