package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.links.LinkCall;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/** Encodes the calls to a broker of another site. */
public record RemoteEndpoint(Transport transport) implements LinkEndpoint {

  /** Sends one request and returns the body of its response. */
  @FunctionalInterface
  public interface Transport {

    /** Blocks. {@code waitMs} is the time for which the other broker may hold the request. */
    byte[] call(LinkCall call, byte[] body, int waitMs);
  }

  @Override
  public PositionsRequest.Response positions(PositionsRequest request) {
    return call(LinkCall.POSITIONS, request::write, 0, PositionsRequest.Response::read);
  }

  @Override
  public SourceDescription describe(DescribeRequest request) {
    return call(LinkCall.DESCRIBE, request::write, 0, SourceDescription::read);
  }

  @Override
  public List<LinkPosition> open(OpenRequest request) {
    return call(LinkCall.OPEN, request::write, 0, LinkPosition::readAll);
  }

  @Override
  public LinkBatch read(ReadRequest request) {
    return call(LinkCall.READ, request::write, request.waitMs(), LinkBatch::read);
  }

  @Override
  public List<StoreRequest.Progress> store(StoreRequest request) {
    return call(LinkCall.STORE, request::write, 0, in -> in.list(StoreRequest.Progress::read));
  }

  @Override
  public FindRequest.Response find(FindRequest request) {
    return call(LinkCall.FIND, request::write, 0, FindRequest.Response::read);
  }

  /** Exchanges reports with the other broker. */
  public SiteReport report(SiteReport own) {
    return call(LinkCall.REPORT, own::write, 0, SiteReport::read);
  }

  private <T> T call(
      LinkCall call, Consumer<ByteWriter> request, int waitMs, Function<ByteReader, T> response) {
    return LinkCodec.decode(transport.call(call, LinkCodec.encode(request), waitMs), response);
  }
}
