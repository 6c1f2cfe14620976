package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.request.RemotingRequest;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.links.LinkCall;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * Handles the requests with which servers at other sites copy topics over a link ({@code
 * docs/internals/formats/links.md}). Never blocks.
 */
final class LinkRequestHandler {

  private LinkRequestHandler() {}

  static CompletionStage<RemotingResponse> handle(
      BrokerServices services,
      Routes routes,
      RemotingRequest.Link request,
      RemotingConnection from) {
    if (request.code() == RequestCodes.LINK_SHARDS) {
      return from.runConcurrently(
          () -> RemotingResponse.success(Map.of("shards", Integer.toString(routes.shardCount()))));
    }
    byte[] body = new byte[request.body().remaining()];
    request.body().duplicate().get(body);
    return from.runConcurrently(() ->
        RemotingResponse.success(
            Map.of(),
            services.links().handle(LinkCall.ofCode(request.code()), request.site(), body, from)));
  }
}
