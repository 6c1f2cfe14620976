package io.escrowmq.spring.internal.listening;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.spring.EscrowDeadLetters;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.ListenerInterceptor;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.client.ListenerRetryPolicy;
import io.escrowmq.spring.internal.messages.MessageArguments;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.messages.ReceivedMessage;
import io.escrowmq.spring.internal.messages.SentHeaders;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageExt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.converter.StringMessageConverter;
import org.springframework.messaging.handler.annotation.support.DefaultMessageHandlerMethodFactory;
import org.springframework.messaging.support.GenericMessage;
import reactor.core.publisher.Mono;

/**
 * Tests how listener annotations become subscriptions, and how Spring messages become server
 * messages.
 */
class ListenerRulesTest {

  @EscrowListener(topic = "t", group = "plain")
  void plain(String text) {}

  @EscrowListener(topic = "t", group = "ordered", ordered = true)
  void ordered(String text) {}

  @EscrowListener(topic = "t", group = "final", ordered = true, attempts = 3, backOff = "2s,9s")
  void finallyGivenUp(String text) {}

  @EscrowListener(topic = "t", group = "slow", ordered = true, backOff = "1m")
  void slow(String text) {}

  @EscrowListener(topic = "t", group = "g", ordered = true, unordered = true)
  void bothOrders(String text) {}

  @EscrowListener(topic = "t", group = "g", keyWaits = true, unordered = true)
  void waitsInDisorder(String text) {}

  @EscrowListener(topic = "t", group = "g", timeout = "30")
  void bareTimeout(String text) {}

  @EscrowListener(topic = "t", group = "g", rate = "5")
  void bareRate(String text) {}

  @EscrowListener(topic = "t", group = "words", backOff = "soon")
  void inWords(String text) {}

  @EscrowListener(topic = "t", group = "once", batch = 2, ordered = true)
  void batchInOrder(List<String> texts) {}

  @EscrowListener(topic = "t", group = "news", broadcast = true, attempts = 2)
  void news(String text) {}

  @EscrowListener(topic = "t", group = " ")
  void nameless(String text) {}

  @EscrowListener(topic = "t, payments.done", group = "g")
  void dottedTopic(String text) {}

  @EscrowListener(topic = "t", group = "payments.done")
  void dottedGroup(String text) {}

  @ParameterizedTest
  @ValueSource(strings = {"dottedTopic", "dottedGroup"})
  void namesThatNoServerTakesAreRefused(String method) {
    assertThatThrownBy(() -> attempts(method, ListenerDefaults.NONE))
        .isInstanceOf(SetupException.class)
        .hasMessageContainingAll(method, "'payments.done'", "no dots");
  }

  @Test
  void theAttemptsAtADeadLetterEndAlsoIfTheServerKeepsNoHistory() {
    ListenerRetryPolicy listenerRetryPolicy = ListenerRetryPolicy.forDeadLetters(16);
    Outgoing letter = Outgoing.to("%DLQ%g", "");

    assertThat(listenerRetryPolicy.number(Received.of(Wire.with(letter, "RETRY_TOPIC", "t"), 17)))
        .isEqualTo(1);
    assertThat(
            listenerRetryPolicy.number(Received.of(Wire.with(letter, "RETRY_TOPIC", "%DLQ%g"), 18)))
        .isEqualTo(18);
  }

  @EscrowDeadLetters(of = "")
  void returned(String text) {}

  @Test
  void deadLettersOfNobodyAreRefused() throws Exception {
    EscrowDeadLetters letters =
        ListenerRulesTest.class
            .getDeclaredMethod("returned", String.class)
            .getAnnotation(EscrowDeadLetters.class);
    ListenerConfigReader reader = new ListenerConfigReader(text -> text, ListenerDefaults.NONE);
    assertThatThrownBy(() -> reader.of(letters, List.of()))
        .isInstanceOf(SetupException.class)
        .hasMessageContaining("Specify the group");
  }

  @Test
  void orderIsGivenUpOnlyWhereADeveloperSaidSo() {
    ListenerDefaults impatient =
        new ListenerDefaults(4, 2, List.of(Duration.ofMinutes(1)), List.of(), true);
    assertThat(attempts("ordered", ListenerDefaults.NONE).describe(41)).isEqualTo("41");
    assertThat(attempts("ordered", impatient).describe(41)).isEqualTo("41");
    assertThat(attempts("finallyGivenUp", impatient).describe(2)).isEqualTo("2 of 3");
    assertThat(attempts("plain", ListenerDefaults.NONE).describe(3)).isEqualTo("3 of 16");
    assertThat(attempts("plain", impatient).describe(1)).isEqualTo("1 of 2");
  }

  @Test
  void pausesAreAsADeveloperSaid() {
    ListenerRetryPolicy own = attempts("finallyGivenUp", ListenerDefaults.NONE);

    assertThat(attempts("ordered", ListenerDefaults.NONE).backOffAfter(1)).isEmpty();
    assertThat(
            IntStream.rangeClosed(1, 3)
                .mapToObj(it -> own.backOffAfter(it).orElseThrow().toSeconds()))
        .containsExactly(2L, 9L, 9L);
    assertThat(attempts("slow", ListenerDefaults.NONE).backOffAfter(1))
        .contains(Duration.ofMinutes(1));
  }

  @Test
  void headersHaveTheNamesThatTheOfficialClientAllows() {
    assertThat(MessageConst.STRING_HASH_SET).allMatch(PropertyCodec::isProtocolName);
    Outgoing message =
        MessageDraft.withHeaders(Outgoing.to("t", ""), Map.of("__own", "two\nlines"));

    assertThat(Received.of(message, 1).property("__own")).contains("two\nlines");
    assertThatThrownBy(() -> MessageDraft.withHeaders(message, Map.of("TRAN_MSG", "true")))
        .hasMessageContaining("TRAN_MSG");
    assertThatThrownBy(
            () -> MessageDraft.withHeaders(message, Map.of("a", "b\u0002TRAN_MSG\u0001true")))
        .hasMessageContaining("U+0002");
  }

  @Test
  void whatAnInterceptorChangesInTheOfficialMessageCounts() throws Exception {
    IncomingMessage message =
        new ReceivedMessage(Received.of(Outgoing.to("t", "sealed").key("k"), 3));
    ListenerInterceptor opening =
        (group, messages, call) -> {
          MessageExt first = messages.get(0);
          first.setBody((first.getKeys() + first.getReconsumeTimes()).getBytes(UTF_8));
          return call.proceed();
        };

    assertThat(
            ListenerBeanResolver.adapted(opening)
                .intercept(
                    "g",
                    List.of(message),
                    () -> MessageArguments.withHeaders(message).getPayload()))
        .isEqualTo("k2".getBytes(UTF_8));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "bothOrders",
        "waitsInDisorder",
        "bareTimeout",
        "bareRate",
        "inWords",
        "news",
        "nameless"
      })
  void whatCannotBeKeptIsRefused(String method) {
    assertThatThrownBy(() -> attempts(method, ListenerDefaults.NONE))
        .isInstanceOf(SetupException.class)
        .hasMessageContaining(method);
  }

  @EscrowListener(topic = "t", group = "later")
  CompletableFuture<Void> later(String text) {
    return new CompletableFuture<>();
  }

  @EscrowListener(topic = "t", group = "flux")
  Mono<String> reactive(String text) {
    return Mono.just(text);
  }

  /** The server would read a delay of 500 ms as delay level 500, and apply its longest delay. */
  @Test
  void settingsOfAllListenersAreCheckedToo() {
    List<Duration> tooShort = List.of(Duration.ofMillis(500));
    assertThatThrownBy(() -> new ListenerDefaults(8, 2, tooShort, List.of(), true))
        .isInstanceOf(SetupException.class)
        .hasMessageContaining("back-off");
    assertThatThrownBy(() -> new ListenerDefaults(0, 2, List.of(), List.of(), true))
        .isInstanceOf(SetupException.class);
  }

  /**
   * The message of an asynchronous method would be acknowledged although its work might never be
   * done.
   */
  @ParameterizedTest
  @ValueSource(strings = {"later", "reactive"})
  void workThatNobodyWaitsForIsRefused(String method) {
    ReactiveAdapterRegistry adapters = ReactiveAdapterRegistry.getSharedInstance();
    assertThatThrownBy(
            () -> HandlerMethodValidator.rejectAsyncResult(method(method), getClass(), adapters))
        .isInstanceOf(SetupException.class)
        .hasMessageContaining("completion is not awaited");
    HandlerMethodValidator.rejectAsyncResult(method("plain"), getClass(), adapters);
  }

  @EscrowListener(topic = "t", group = "stage")
  CompletionStage<Void> stage(String text) {
    return new CompletableFuture<>();
  }

  @Test
  void aCompletionStageIsRefusedWithoutReactor() {
    ReactiveAdapterRegistry withoutReactor =
        new ReactiveAdapterRegistry() {
          @Override
          public ReactiveAdapter getAdapter(Class<?> reactiveType) {
            return null;
          }
        };
    assertThatThrownBy(() ->
            HandlerMethodValidator.rejectAsyncResult(method("stage"), getClass(), withoutReactor))
        .isInstanceOf(SetupException.class)
        .hasMessageContaining("completion is not awaited");
  }

  @Test
  void aListThatIsOnePayloadIsExplained() throws Exception {
    DefaultMessageHandlerMethodFactory methods = new DefaultMessageHandlerMethodFactory();
    methods.setMessageConverter(new StringMessageConverter());
    methods.afterPropertiesSet();
    ListenerMethod listener =
        new BeanListenerMethod(
            methods.createInvocableHandlerMethod(this, method("batchInOrder")), Optional.empty());
    IncomingMessage message = new ReceivedMessage(Received.of(Outgoing.to("t", "{}"), 1));

    assertThatThrownBy(() -> listener.call(List.of(message)))
        .isInstanceOf(MessageConversionException.class)
        .hasMessageContaining("batch = 100");
  }

  @Test
  void headersOfASpringMessageGoAlong() {
    SentHeaders headers =
        SentHeaders.of(
            new GenericMessage<>(
                "payload",
                Map.of(
                    "source",
                    "web",
                    "cents",
                    100L,
                    "KEYS",
                    "k1 k2",
                    "TAGS",
                    "new",
                    "replyChannel",
                    new Object(),
                    "empty",
                    " ")));

    assertThat(headers)
        .isEqualTo(
            new SentHeaders(
                "new", List.of("k1", "k2"), Map.of("source", "web", "cents", "100", "empty", " ")));
  }

  private static ListenerRetryPolicy attempts(String name, ListenerDefaults defaults) {
    Method method = method(name);
    return new ListenerConfigReader(text -> text, defaults)
        .of(method.getAnnotation(EscrowListener.class), method)
        .listenerRetryPolicy();
  }

  private static Method method(String name) {
    return Arrays.stream(ListenerRulesTest.class.getDeclaredMethods())
        .filter(it -> it.getName().equals(name))
        .findFirst()
        .orElseThrow();
  }
}
