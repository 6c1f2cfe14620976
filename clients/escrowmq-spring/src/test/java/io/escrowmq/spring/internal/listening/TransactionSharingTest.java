package io.escrowmq.spring.internal.listening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.ReceiveInterceptor;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.TransactionSharingInterceptor;
import io.escrowmq.spring.internal.messages.ReceivedMessage;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.util.ReflectionUtils;

/** In these tests, a message's topic names its tenant. */
class TransactionSharingTest {

  private static final List<IncomingMessage> SIXTEEN = Collections.nCopies(16, message("a", 1));

  private long nanos;

  private static final class TenantInterceptor implements TransactionSharingInterceptor {
    @Override
    public Object sharingKey(String group, IncomingMessage message) {
      return message.topic().equals("x") ? null : message.topic();
    }

    @Override
    public Object intercept(String group, List<IncomingMessage> messages, Callable<Object> listener)
        throws Exception {
      return listener.call();
    }
  }

  @EscrowListener(topic = "t", group = "g", shareTransaction = true)
  void plain() {}

  @EscrowListener(topic = "t", group = "g", shareTransaction = true, ordered = true)
  void ordered() {}

  @EscrowListener(topic = "t", group = "g", shareTransaction = true, batch = 2)
  void batch() {}

  private TransactionSharing sharing(String name, ReceiveInterceptor... interceptors) {
    Method method = ReflectionUtils.findMethod(getClass(), name);
    ListenerConfig config =
        new ListenerConfigReader(text -> text, ListenerDefaults.NONE)
            .of(method.getAnnotation(EscrowListener.class), method);
    TransactionSharing sharing = new TransactionSharing(config, List.of(interceptors), () -> nanos);
    sharing.onVerified();
    return sharing;
  }

  private static IncomingMessage message(String topic, int attempt) {
    return new ReceivedMessage(Received.of(Outgoing.to(topic, "1"), attempt));
  }

  private static List<String> transactions(
      TransactionSharing sharing, List<IncomingMessage> messages) throws Exception {
    List<String> all = new ArrayList<>();
    sharing.process(
        messages,
        shared ->
            all.add(shared.stream().map(IncomingMessage::topic).collect(Collectors.joining())));
    return all;
  }

  private static void failWith(TransactionSharing sharing, Exception failure) {
    assertThatThrownBy(() ->
            sharing.process(
                SIXTEEN,
                shared -> {
                  throw failure;
                }))
        .isSameAs(failure);
  }

  @Test
  void tenantsNeverShareAndAnOrderedListenerKeepsItsOrder() throws Exception {
    List<IncomingMessage> mixed =
        Stream.of("a", "a", "b", "x", "x", "a", "b").map(it -> message(it, 1)).toList();

    assertThat(transactions(sharing("plain", new TenantInterceptor()), mixed))
        .containsExactly("aaa", "bb", "x", "x");
    assertThat(transactions(sharing("ordered", new TenantInterceptor()), mixed))
        .containsExactly("aa", "b", "x", "x", "a", "b");
  }

  @Test
  void aMessageJoinsNoTransactionBeforeAnEarlierMessageOfItsKey() throws Exception {
    List<IncomingMessage> mixed =
        Stream.of("a1", "b2", "a3", "a2")
            .map(it -> Outgoing.to(it.substring(0, 1), "").orderedBy(it.substring(1)))
            .<IncomingMessage>map(it -> new ReceivedMessage(Received.of(it, 1)))
            .toList();

    assertThat(transactions(sharing("plain", new TenantInterceptor()), mixed))
        .containsExactly("aa", "b", "a");
  }

  @Test
  void aRedeliveredMessageRunsAlone() throws Exception {
    assertThat(
            transactions(
                sharing("plain"), List.of(message("a", 1), message("r", 2), message("a", 1))))
        .containsExactly("aa", "r");
  }

  @Test
  void onlyConflictsHalveTheSizeWhichThenRecovers() throws Exception {
    TransactionSharing sharing = sharing("plain");
    failWith(sharing, new IllegalStateException("the account is closed"));
    assertThat(transactions(sharing, SIXTEEN)).hasSize(1);

    for (int expected : List.of(2, 4, 8, 16, 16)) {
      failWith(sharing, new IllegalStateException(new SQLException("deadlock", "40P01")));
      assertThat(transactions(sharing, SIXTEEN)).hasSize(expected);
    }
    for (int expected : List.of(8, 4, 2, 1, 1)) {
      nanos += TransactionSharing.RECOVERY_NANOS;
      assertThat(transactions(sharing, SIXTEEN)).hasSize(expected);
    }
  }

  @Test
  void aBatchOrAnInterceptorWithoutAKeyIsRefused() {
    assertThatThrownBy(() -> sharing("batch"))
        .hasMessageContaining("both shareTransaction and batch");
    assertThatThrownBy(() -> sharing("plain", (group, messages, listener) -> listener.call()))
        .isInstanceOf(SetupException.class)
        .hasMessageContaining("TransactionSharingInterceptor");
  }
}
