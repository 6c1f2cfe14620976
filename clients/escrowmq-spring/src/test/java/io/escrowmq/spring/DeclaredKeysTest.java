package io.escrowmq.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.sending.NoDatabasePath;
import io.escrowmq.spring.internal.sending.PlainSender;
import io.escrowmq.spring.internal.template.DefaultOutgoingMessage;
import io.escrowmq.spring.setup.EscrowBeans;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.SimpleMessageConverter;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.messaging.support.MessageBuilder;

final class DeclaredKeysTest {
  private final EscrowTemplate template =
      EscrowBeans.template(
          Drafts.outbox(
              new PlainSender(Drafts.unconnected()), new NoDatabasePath(), Drafts.settings("shop")),
          new SimpleMessageConverter() {
            @Override
            public Message<?> toMessage(Object payload, @Nullable MessageHeaders headers) {
              return new GenericMessage<>("{}".getBytes(UTF_8));
            }
          });

  private record Transfer(@OutgoingMessage.Key @Nullable Object id, String to) {}

  private record Plain(String id) {}

  interface Numbered {
    @OutgoingMessage.Key
    long getNumber();
  }

  static class Document {
    @OutgoingMessage.Key final String customer = "ann";
  }

  private static final class Invoice extends Document implements Numbered {
    @Override
    public long getNumber() {
      return 17;
    }
  }

  record Misplaced() {
    @OutgoingMessage.Key
    String idFor(String prefix) {
      return prefix;
    }
  }

  private List<String> keysOf(Object payload) {
    return ((DefaultOutgoingMessage) template.to("transfers")).draftOf(payload).keys();
  }

  @Test
  void aMarkedMemberBecomesAKeyButNoOrderingKeyOrId() {
    MessageDraft draft =
        ((DefaultOutgoingMessage) template.to("transfers")).draftOf(new Transfer("t-1", "bob"));

    assertThat(draft.keys()).containsExactly("t-1");
    assertThat(draft.orderingKey()).isNull();
    assertThat(draft.id()).isNull();
    assertThat(keysOf(new Invoice())).containsExactly("ann", "17");
    assertThat(keysOf(new GenericMessage<>(new Transfer("t-1", "bob")))).containsExactly("t-1");
  }

  @Test
  void anUnmarkedPayloadHasNoKey() {
    assertThat(keysOf(new Plain("t-1"))).isEmpty();
    assertThat(keysOf("t-1")).isEmpty();
  }

  @Test
  void theSendersKeysTakePrecedence() {
    Transfer transfer = new Transfer("t-1", "bob");

    assertThat(
            ((DefaultOutgoingMessage) template.to("transfers").keys("own"))
                .draftOf(transfer)
                .keys())
        .containsExactly("own");
    assertThat(keysOf(MessageBuilder.withPayload(transfer).setHeader("KEYS", "own").build()))
        .containsExactly("own");
  }

  @Test
  void anyValueGivesValidKeys() {
    assertThat(keysOf(new Transfer(null, "bob"))).isEmpty();
    assertThat(keysOf(new Transfer(" ", "bob"))).isEmpty();
    assertThat(keysOf(new Transfer("DE89 0000\u00010000\n", "bob")))
        .containsExactly("DE89", "0000", "0000");
    assertThat(keysOf(new Transfer(Arrays.asList(Optional.of("a"), null, new int[] {1, 2}), "bob")))
        .containsExactly("a", "1", "2");
  }

  @Test
  void aValueIsSplitOnlyWhereALookupSplitsIt() {
    assertThat(keysOf(new Transfer("\u3000Li\u3000Na \u3000 7", "bob")))
        .containsExactly("Li\u3000Na", "7");
  }

  @Test
  void anAddedKeyJoinsTheDeclaredKeys() {
    Transfer transfer = new Transfer("t-1", "bob");

    assertThat(
            ((DefaultOutgoingMessage) template.to("transfers").addKey("bob"))
                .draftOf(transfer)
                .keys())
        .containsExactly("t-1", "bob");
    assertThat(
            ((DefaultOutgoingMessage) template.to("transfers").addKey("bob").addKey("t-1"))
                .draftOf(transfer)
                .keys())
        .containsExactly("t-1", "bob");
    assertThat(
            ((DefaultOutgoingMessage) template.to("transfers").keys("own").addKey("bob"))
                .draftOf(transfer)
                .keys())
        .containsExactly("own", "bob");
  }

  @Test
  void aMarkedMethodMustBeAGetter() {
    assertThatThrownBy(() -> keysOf(new Misplaced())).hasMessageContaining("idFor");
  }
}
