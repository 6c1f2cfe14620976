package io.escrowmq.saga;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests replies to older servers, which send no attempt number and reject a reply with unknown JSON
 * members.
 */
final class StepReplyTest {
  private static final JsonMembers OLD_SERVER = JsonMembers.of("{\"token\":\"t\"}");

  @Test
  void optionalMembersAreOmittedForAnOldServer() {
    StepReply reply = StepReply.done("1", false).from("id", "bank");

    assertThat(reply.to(OLD_SERVER)).isEqualTo("{\"token\":\"t\",\"done\":1}");
    assertThat(JsonMembers.of(reply.to(JsonMembers.of("{\"token\":\"t\",\"attempt\":2}"))).raw())
        .containsEntry("attempt", "2")
        .containsEntry("service", "\"id\"");
  }

  @Test
  void aFeatureThatAnOldServerLacksFailsWithTheRemedy() {
    for (StepReply reply : List.of(StepReply.pending(), StepReply.failed("x", Duration.ZERO))) {
      JsonMembers sent = JsonMembers.of(reply.to(OLD_SERVER));

      assertThat(sent.raw()).containsOnlyKeys("token", "failed");
      assertThat(sent.text("failed")).contains("upgrade the server");
    }
  }
}
