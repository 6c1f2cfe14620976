package io.escrowmq.protocol.remoting;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Handles the requests of stream applications, whose bodies {@code
 * docs/internals/formats/streams.md} specifies. Never blocks.
 */
final class StreamsRequestHandler {
  private StreamsRequestHandler() {}

  /**
   * Handles a request.
   *
   * @param body valid only until this method returns
   */
  static CompletionStage<RemotingResponse> handle(
      BrokerServices services, int code, ByteBuffer body, RemotingConnection from) {
    byte[] copy = new byte[body.remaining()];
    body.duplicate().get(copy);
    return from.runConcurrently(
        () -> RemotingResponse.success(Map.of(), handle(services.streams(), code, copy, from)));
  }

  private static byte[] handle(
      StreamServices streams, int code, byte[] body, RemotingConnection from) {
    return switch (code) {
      case StreamRequests.OPEN_STREAMS -> streams.open(read(body, Open::read)).bytes();
      case StreamRequests.TAKE_TASKS -> streams.take(read(body, Take::read), from).bytes();
      case StreamRequests.READ_EVENTS -> streams.events(read(body, ReadEvents::read)).bytes();
      case StreamRequests.READ_STATE -> streams.state(read(body, ReadState::read)).bytes();
      default -> streams.commit(read(body, Commit::read), from).bytes();
    };
  }

  private static <T> T read(byte[] body, Function<ByteReader, T> reader) {
    try {
      return reader.apply(new ByteReader(body));
    } catch (IllegalArgumentException e) {
      throw new ProtocolException(
          Fault.BAD_BODY,
          "the body of a streams request is "
              + e.getMessage()
              + "; use a release of escrowmq-streams that is compatible with the server",
          e);
    }
  }
}
