package io.escrowmq.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import io.escrowmq.test.EscrowServer;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Asynchronous sends with ordering keys, during an outage that outlasts their timeout. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("campaign")
final class PausedKeyIT {

  @Test
  void anApplicationNoticesPausedKeysAndResumesThem(CapturedOutput output) {
    try (EscrowServer server = EscrowServer.start()) {
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
          .withPropertyValues("escrowmq.client.servers=" + server.address())
          .run(context -> {
            EscrowTemplate messages = context.getBean(EscrowTemplate.class);
            send(messages, "ann", 1).join();
            server.stop();
            CompletableFuture<Void> lost =
                CompletableFuture.allOf(send(messages, "ann", 2), send(messages, "bob", 1));
            assertThatThrownBy(lost::join).hasMessageContaining("not known to be stored");
            server.restart();

            assertThat(output).containsOnlyOnce("An asynchronous send failed");
            assertThatThrownBy(send(messages, "ann", 3)::join).hasMessageContaining("resumeKey");
            messages.resumeKey("cards", "ann");
            send(messages, "ann", 2).join();
            send(messages, "ann", 3).join();

            assertThatThrownBy(send(messages, "bob", 2)::join).hasMessageContaining("resumeKey");
            messages.resumeKey("cards", "bob");
            send(messages, "bob", 2).join();
            server.topic("cards").hasTexts("ann 1", "ann 2", "ann 3", "bob 2");
          });
    }
  }

  private static CompletableFuture<Void> send(EscrowTemplate messages, String key, int number) {
    return messages.to("cards").orderingKey(key).sendAsync(key + " " + number);
  }
}
