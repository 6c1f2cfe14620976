package io.escrowmq.benchmarks.streams;

import io.escrowmq.benchmarks.streams.shared.Application;
import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.Payment;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A hand-written equivalent of the stateless topology on the light client, with at-least-once
 * delivery and without the streams library.
 */
public final class HandWrittenStreamJob {

  private HandWrittenStreamJob() {}

  /** The only argument is the name server address. */
  public static void main(String[] arguments) {
    Application.serve((job, parser) -> {
      EscrowClient client = EscrowClient.at(arguments[0]).start();
      client.listen(
          Listening.to(job.input(), job.name()).byQueue().ordered(),
          EscrowContender.READ_BATCH_SIZE,
          events -> client.sendEach(fees(job, parser, events)).forEach(CompletableFuture::join));
      return client;
    });
  }

  private static List<Outgoing> fees(
      Job job, Function<byte[], Payment> parser, List<Received> events) {
    List<Outgoing> fees = new ArrayList<>(events.size());
    for (Received event : events) {
      Payment payment = parser.apply(event.body());
      if (payment.costsFee()) {
        fees.add(
            Outgoing.to(job.output(), payment.fee().json())
                .orderedBy(event.orderingKey().orElseThrow()));
      }
    }
    return fees;
  }
}
