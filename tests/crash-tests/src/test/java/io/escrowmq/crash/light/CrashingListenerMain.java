package io.escrowmq.crash.light;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import java.time.Duration;

/** A consumer whose process ends at the message "poison". */
public final class CrashingListenerMain {

  private CrashingListenerMain() {}

  static Listening listening(String topic, boolean byQueue) {
    Listening pop = Listening.to(topic, "g-" + topic).attempts(3).lease(Duration.ofSeconds(1));
    return byQueue ? pop.byQueue() : pop;
  }

  /** The arguments are the name server, the topic, and whether to read by queue. */
  public static void main(String[] arguments) {
    EscrowClient.at(arguments[0])
        .start()
        .listen(
            listening(arguments[1], Boolean.parseBoolean(arguments[2])),
            message -> {
              if (message.text().equals("poison")) {
                Runtime.getRuntime().halt(1);
              }
            });
  }
}
