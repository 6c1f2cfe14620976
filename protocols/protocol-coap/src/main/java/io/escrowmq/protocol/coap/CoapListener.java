package io.escrowmq.protocol.coap;

import io.escrowmq.device.topics.DeviceTopics;
import io.escrowmq.device.topics.runtime.SessionSettings;
import io.escrowmq.protocol.net.InFlightRequestCounter;
import io.escrowmq.protocol.net.MetricValues;
import io.escrowmq.protocol.net.PeerFaultLog;
import io.escrowmq.protocol.net.TcpListener;
import io.escrowmq.spi.protocol.AdvertisedAddress;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.devices.DeviceQuota;
import io.escrowmq.spi.storage.Registration;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.eclipse.californium.core.network.CoapEndpoint;
import org.eclipse.californium.elements.config.Configuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The CoAP listener. Thread-safe. */
final class CoapListener implements ProtocolServer {

  private static final Logger LOG = LoggerFactory.getLogger(CoapListener.class);
  private static final long EXPIRY_CHECK_INTERVAL_SECONDS = 1;

  /**
   * The maximum time to wait at shutdown for messages that are being stored. Long polls are
   * answered when the broker stops.
   */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(2);

  private final ScheduledThreadPoolExecutor threads;
  private final CoapContext coapContext;
  private final CoapRoutes routes;
  private final CoapEndpoint endpoint;
  private final Registration reporting;

  private CoapListener(CoapSettings settings, ProtocolContext context) {
    this.threads =
        new ScheduledThreadPoolExecutor(2, Thread.ofPlatform().name("coap-", 0).daemon().factory());
    threads.setRemoveOnCancelPolicy(true);
    // Responses after shutdown cannot be delivered, and are discarded.
    threads.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    ThreadFactory tasks = Thread.ofVirtual().name("coap-request-", 0).factory();
    BrokerServices services = context.devices().here().orElseThrow().broker();
    this.coapContext =
        new CoapContext(
            new DeviceTopics(
                CoapProtocolProvider.ID,
                context.devices(),
                context.time(),
                SessionSettings.TRANSIENT),
            context.time(),
            task -> tasks.newThread(task).start(),
            new PeerFaultLog(LOG::info, this::atPeriodEnd),
            new InFlightRequestCounter(),
            new MetricValues<>(CoapContext.Event.class));
    Configuration configuration = CoapEndpointFactory.configuration(settings);
    DeviceQuota observations = settings.observationQuota();
    this.routes = new CoapRoutes(coapContext, configuration, observations);
    this.endpoint = CoapEndpointFactory.of(settings, configuration, services.authority());
    endpoint.setExecutors(threads, threads);
    endpoint.setMessageDeliverer(routes);
    endpoint.addInterceptor(
        new BlockTransferLimiter(
            context.time(),
            () -> coapContext.counters().count(CoapContext.Event.TRANSFERS_DROPPED_TOTAL)));
    this.reporting =
        context
            .devices()
            .here()
            .orElseThrow()
            .problems()
            .report(() -> observations.troubles(context.time().nowMs()));
  }

  private void atPeriodEnd(Runnable summary) {
    var _ = threads.schedule(summary, PeerFaultLog.PERIOD.toMillis(), TimeUnit.MILLISECONDS);
  }

  static CoapListener start(CoapSettings settings, ProtocolContext context) {
    return TcpListener.start(
        new CoapListener(settings, context), it -> it.listen(settings, context));
  }

  private void listen(CoapSettings settings, ProtocolContext context) {
    coapContext.topics().start();
    try {
      endpoint.start();
    } catch (IOException e) {
      throw new BrokerException(
          ErrorCode.ADDRESS_IN_USE,
          "cannot listen on %s:%s (coap): %s"
              .formatted(settings.bindAddress(), settings.port(), e.getMessage()),
          "Stop the process that uses the port, or choose another port with "
              + CoapSettings.PREFIX
              + ".port (0 picks a free one)",
          e);
    }
    InetSocketAddress bound = endpoint.getAddress();
    context
        .advertise()
        .accept(AdvertisedAddress.ofListener(settings.advertisedAddress(), bound.getPort()));
    var _ =
        threads.scheduleWithFixedDelay(
            routes::expireObservations,
            EXPIRY_CHECK_INTERVAL_SECONDS,
            EXPIRY_CHECK_INTERVAL_SECONDS,
            TimeUnit.SECONDS);
    LOG.info("CoAP listens on {}{}", bound, settings.dtls() ? ", with DTLS" : "");
  }

  @Override
  public Map<String, InetSocketAddress> endpoints() {
    return endpoint.isStarted() ? Map.of(CoapProtocolProvider.ID, endpoint.getAddress()) : Map.of();
  }

  @Override
  public Map<String, Long> statistics() {
    Map<String, Long> statistics = new LinkedHashMap<>();
    statistics.put("observations", (long) routes.observations());
    statistics.put("messages-stored-total", coapContext.topics().storedMessages());
    statistics.putAll(coapContext.counters().statistics(CoapContext.Event.values()));
    return statistics;
  }

  @Override
  public void drain(Duration timeout) {
    coapContext.requests().close();
    routes.endObservations();
    try {
      boolean _ =
          coapContext.requests().awaitNone(Collections.min(List.of(timeout, DRAIN_TIMEOUT)));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    coapContext.requests().close();
    reporting.close();
    coapContext.topics().close();
    endpoint.destroy();
    threads.shutdownNow();
  }
}
