package io.escrowmq.links;

import io.escrowmq.links.protocol.DescribeRequest;
import io.escrowmq.links.protocol.FindRequest;
import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.links.protocol.LinkPosition;
import io.escrowmq.links.protocol.OpenRequest;
import io.escrowmq.links.protocol.PositionsRequest;
import io.escrowmq.links.protocol.ReadRequest;
import io.escrowmq.links.protocol.SourceDescription;
import io.escrowmq.links.protocol.StoreRequest;
import java.util.List;
import java.util.function.LongSupplier;

/** This broker as the source and the receiver for one site. */
final class LocalEndpoint implements LinkEndpoint {

  private final LinkSource source;
  private final LinkedSite site;
  private final LinkPeer peer;
  private final LongSupplier randomIds;

  LocalEndpoint(LinkSource source, LinkedSite site, LinkPeer peer, LongSupplier randomIds) {
    this.source = source;
    this.site = site;
    this.peer = peer;
    this.randomIds = randomIds;
  }

  LinkSource source() {
    return source;
  }

  LinkedSite site() {
    return site;
  }

  @Override
  public PositionsRequest.Response positions(PositionsRequest request) {
    return receiver(request.sourceBroker())
        .positions(request.targetTopics(), randomIds.getAsLong());
  }

  @Override
  public SourceDescription describe(DescribeRequest request) {
    return source.describe(peer, request);
  }

  @Override
  public List<LinkPosition> open(OpenRequest request) {
    return receiver(request.sourceBroker()).open(peer, request, site.connector().isPresent());
  }

  @Override
  public LinkBatch read(ReadRequest request) {
    return source.read(peer, request);
  }

  @Override
  public List<StoreRequest.Progress> store(StoreRequest request) {
    return receiver(request.sourceBroker()).store(peer, request);
  }

  @Override
  public FindRequest.Response find(FindRequest request) {
    return receiver(request.sourceBroker()).find(peer, request.entries());
  }

  private LinkReceiver receiver(String sourceBroker) {
    source.checkOpen();
    return site.receiver(sourceBroker);
  }
}
