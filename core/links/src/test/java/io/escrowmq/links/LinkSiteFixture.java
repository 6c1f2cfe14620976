package io.escrowmq.links;

import io.escrowmq.broker.FakeConnection;
import io.escrowmq.broker.RestorableBroker;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.links.protocol.RemoteEndpoint;
import io.escrowmq.links.session.LinkRoute;
import io.escrowmq.links.session.LinkSession;
import io.escrowmq.links.session.TopicMapping;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.links.LinkAdmin;
import io.escrowmq.spi.protocol.links.LinkStatus;
import io.escrowmq.spi.protocol.security.Caller;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A site on an in-memory store that tests restart, wipe and restore. All link calls pass the codec.
 */
final class LinkSiteFixture extends RestorableBroker {

  final FakeConnection connection = new FakeConnection("link");

  LinkSiteFixture(String name, BrokerSettings settings, String... topics) {
    super(
        name,
        settings,
        LinkComponents::newEngine,
        started -> LinkEngine.of(started).configure(name, "1.0", Map.of(), List.of()),
        topics);
  }

  /** Returns this site as the other site sees it, logged in as that site's user if there is one. */
  RemoteEndpoint endpointFor(String site) {
    return new RemoteEndpoint(
        (call, body, _) -> servicesOf(site).handle(call, site, body, connection));
  }

  LinkServices servicesOf(String user) {
    return broker
        .as(
            new Caller(
                broker.authority().principal(user), InetAddress.getLoopbackAddress(), _ -> {}))
        .links();
  }

  LinkRoute routeTo(LinkSiteFixture receiver, List<TopicMapping> mappings) {
    String target = receiver.settings.name();
    return new LinkRoute(
        name,
        settings.name(),
        endpointFor(receiver.name),
        new TreeMap<>(Map.of(target, receiver.endpointFor(name))),
        target,
        mappings);
  }

  LinkSession sessionTo(LinkSiteFixture receiver, String mappings) {
    return LinkSession.open(routeTo(receiver, TopicMapping.parseAll(mappings)));
  }

  void copyTo(LinkSiteFixture receiver, String mappings) {
    drain(sessionTo(receiver, mappings));
  }

  static LinkBatch read(LinkSession session) {
    return session.read(LinkLimits.MAX_BATCH_BYTES, 0);
  }

  static void drain(LinkSession session) {
    for (LinkBatch batch = read(session); !batch.parts().isEmpty(); batch = read(session)) {
      session.store(batch);
    }
  }

  void reportTo(LinkSiteFixture other) {
    LinkEngine.of(broker)
        .onReportResponse(
            other.endpointFor(name).report(LinkEngine.of(broker).reportFor(other.name)));
  }

  LinkAdmin admin() {
    return broker.links().admin();
  }

  LinkStatus status(LinkSiteFixture other) {
    return admin().find(other.name).orElseThrow();
  }

  List<LinkStatus.ProblemKind> problems(LinkSiteFixture other) {
    return status(other).problems().stream().map(LinkStatus.Problem::kind).toList();
  }

  LinkStatus.QueueStatus stoppedQueue(LinkSiteFixture other) {
    return status(other).queues().stream()
        .filter(it -> !it.stopReason().isEmpty())
        .findFirst()
        .orElseThrow();
  }
}
