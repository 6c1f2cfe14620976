package io.escrowmq.sends;

import io.cloudevents.CloudEvent;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowMessageConverter;
import io.escrowmq.spring.SendInterceptor;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.rocketmq.common.message.MessageExt;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.Order;
import org.springframework.messaging.converter.MessageConverter;

/** An application that replies to requests, and records the messages that it receives. */
@SpringBootApplication
class ReplyingApplication {

  record Price(String article, int cents) {}

  private final Map<String, MessageExt> notes = new ConcurrentHashMap<>();
  private final Map<String, CloudEvent> events = new ConcurrentHashMap<>();
  private final Map<String, AtomicInteger> doubts = new ConcurrentHashMap<>();
  private final Set<Sealed> letters = ConcurrentHashMap.newKeySet();
  private final CountDownLatch patienceEnded = new CountDownLatch(1);

  /** Null until the listener has received the message. */
  @Nullable MessageExt note(String text) {
    return notes.get(text);
  }

  @Nullable CloudEvent event(String id) {
    return events.get(id);
  }

  Set<Sealed> letters() {
    return letters;
  }

  /** Returns how often the request was delivered to the listener. */
  int deliveries(String question) {
    return doubts.getOrDefault(question, new AtomicInteger()).get();
  }

  /** Signals that the sender of the request "late" has timed out. */
  void endPatience() {
    patienceEnded.countDown();
  }

  @EscrowListener(topic = "notes", group = "notes")
  void read(String text, MessageExt message) {
    notes.put(text, message);
  }

  @EscrowListener(topic = "prices", group = "prices")
  List<Price> prices(List<String> articles) {
    return IntStream.range(0, articles.size())
        .mapToObj(i -> new Price(articles.get(i), 100 + i))
        .toList();
  }

  @EscrowListener(topic = "baskets", group = "baskets", batch = 8)
  String basket(List<String> articles) {
    return String.join("+", articles);
  }

  /** Replies only when the request is delivered again. */
  @EscrowListener(topic = "doubts", group = "doubts")
  String doubt(String question) throws InterruptedException {
    if (doubts.computeIfAbsent(question, key -> new AtomicInteger()).incrementAndGet() > 1) {
      return "it does not matter any more";
    }
    if (question.equals("late")) {
      patienceEnded.await();
    }
    throw new IllegalStateException("nobody knows " + question);
  }

  @EscrowListener(topic = "happenings", group = "happenings")
  void hear(CloudEvent event) {
    events.put(event.getId(), event);
  }

  @EscrowListener(topic = "sealed", group = "sealed")
  void open(Sealed letter) {
    letters.add(letter);
  }

  @Bean
  @EscrowMessageConverter
  static MessageConverter seals() {
    return new Sealed.Converter();
  }

  @Bean
  @Order(2)
  static SendInterceptor second() {
    return (message, payload) ->
        message.header("stamps", message.header("stamps").orElse("none") + ", second");
  }

  @Bean
  @Order(1)
  static SendInterceptor first() {
    return (message, payload) -> {
      if (payload.equals("forbidden")) {
        throw new IllegalArgumentException("not to " + message.topic());
      }
      message.header("stamps", "first").addKey("desk");
    };
  }

  @Bean
  static ObservationRegistry observations() {
    ObservationRegistry registry = ObservationRegistry.create();
    registry.observationConfig().observationHandler(new Figures());
    return registry;
  }

  /** Records observations, as a metrics library would. */
  static final class Figures implements ObservationHandler<Observation.Context> {

    private static final Set<String> SEEN = ConcurrentHashMap.newKeySet();

    static Set<String> seen() {
      return SEEN;
    }

    @Override
    public void onStop(Observation.Context context) {
      StringBuilder figure = new StringBuilder(context.getName());
      context
          .getLowCardinalityKeyValues()
          .forEach(
              pair -> figure.append(' ').append(pair.getKey()).append('=').append(pair.getValue()));
      SEEN.add(figure.toString());
    }

    @Override
    public boolean supportsContext(Observation.Context context) {
      return true;
    }
  }
}
