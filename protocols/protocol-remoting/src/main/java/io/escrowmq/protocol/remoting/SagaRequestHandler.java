package io.escrowmq.protocol.remoting;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.protocol.remoting.request.RequestFields;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * Handles the requests with which applications query and cancel sagas ({@code
 * docs/internals/formats/sagas.md}). Never blocks.
 */
final class SagaRequestHandler {
  private SagaRequestHandler() {}

  static CompletionStage<RemotingResponse> handle(
      BrokerServices services, RequestFields fields, RemotingConnection from) {
    String saga = fields.text("saga");
    String key = fields.text("key");
    if (fields.code() == RequestCodes.CANCEL_SAGA) {
      String reason = fields.text("reason");
      Author author = from.author();
      return from.runConcurrently(() -> {
        SagaDesk.Cancellation result =
            author.call(() -> services.operations().sagaAdmin().cancel(saga, key, reason));
        return RemotingResponse.success(Map.of("result", result.name()), new byte[0]);
      });
    }
    Duration wait = Duration.ofMillis(fields.longOr("waitMs", 0));
    return from.runConcurrently(() -> {
      String json =
          services
              .operations()
              .sagaAdmin()
              .report(saga, key, wait)
              .map(SagaDesk.Report::json)
              .orElse("");
      return RemotingResponse.success(Map.of(), json.getBytes(UTF_8));
    });
  }
}
