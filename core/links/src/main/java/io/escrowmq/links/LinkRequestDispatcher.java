package io.escrowmq.links;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.links.protocol.DescribeRequest;
import io.escrowmq.links.protocol.FindRequest;
import io.escrowmq.links.protocol.LinkCodec;
import io.escrowmq.links.protocol.LinkPosition;
import io.escrowmq.links.protocol.OpenRequest;
import io.escrowmq.links.protocol.PositionsRequest;
import io.escrowmq.links.protocol.ReadRequest;
import io.escrowmq.links.protocol.SiteReport;
import io.escrowmq.links.protocol.StoreRequest;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.access.LinkPermissions;
import io.escrowmq.spi.protocol.links.LinkAdmin;
import io.escrowmq.spi.protocol.links.LinkCall;
import io.escrowmq.spi.protocol.security.Caller;
import java.util.function.Consumer;

/**
 * Decodes the requests of other sites and passes them to the engine, with one caller's permissions.
 */
final class LinkRequestDispatcher implements LinkServices {

  private final LinkEngine engine;
  private final LinkPermissions permissions;

  LinkRequestDispatcher(LinkEngine engine, LinkPermissions permissions) {
    this.engine = engine;
    this.permissions = permissions;
  }

  @Override
  public byte[] handle(LinkCall call, String site, byte[] body, ClientConnection from) {
    return BrokerExceptions.translate(
        () -> {
          int sizeBytes = LinkCodec.uncompressedSize(body);
          LocalEndpoint endpoint =
              engine.accept(
                  new LinkPeer(site, from.remoteAddress().getHostString(), permissions), from);
          // A read request of normal size bypasses the memory limiter here, because it must not
          // hold permits while it waits for messages.
          return call == LinkCall.READ && sizeBytes <= SiteReport.MAX_BYTES
              ? LinkCodec.encode(endpoint.read(LinkCodec.decode(body, ReadRequest::read))::write)
              : endpoint
                  .source()
                  .memory()
                  .run(sizeBytes, () -> LinkCodec.encode(respond(call, endpoint, body)));
        },
        "Check the settings of the link, and that both sites run compatible releases.");
  }

  private Consumer<ByteWriter> respond(LinkCall call, LocalEndpoint endpoint, byte[] body) {
    return switch (call) {
      case POSITIONS -> endpoint.positions(LinkCodec.decode(body, PositionsRequest::read))::write;
      case DESCRIBE -> endpoint.describe(LinkCodec.decode(body, DescribeRequest::read))::write;
      case OPEN ->
          out ->
              out.list(
                  endpoint.open(LinkCodec.decode(body, OpenRequest::read)), LinkPosition::write);
      case STORE ->
          out ->
              out.list(
                  endpoint.store(LinkCodec.decode(body, StoreRequest::read)),
                  StoreRequest.Progress::write);
      case FIND -> endpoint.find(LinkCodec.decode(body, FindRequest::read))::write;
      case REPORT -> exchange(endpoint.site(), LinkCodec.decode(body, SiteReport::read))::write;
      case READ ->
          throw new IllegalArgumentException(
              "the topics and filters of a read exceed " + SiteReport.MAX_BYTES + " bytes");
    };
  }

  private SiteReport exchange(LinkedSite site, SiteReport report) {
    site.onReport(report);
    return engine.reportFor(site.name()).withCommands(site.takeCommands(report.broker()));
  }

  @Override
  public LinkServices as(Caller caller) {
    return new LinkRequestDispatcher(engine, engine.permissionsOf(caller));
  }

  @Override
  public LinkAdmin admin() {
    return engine.admin();
  }
}
