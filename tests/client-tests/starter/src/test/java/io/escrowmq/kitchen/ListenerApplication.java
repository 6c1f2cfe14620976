package io.escrowmq.kitchen;

import io.escrowmq.spring.EscrowDeadLetters;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.ListenerErrorHandler;
import io.escrowmq.spring.ListenerInterceptor;
import io.escrowmq.spring.NextStep;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.messaging.Message;

/** An application whose listeners record the messages that they receive. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import(ListenerApplication.Radio.class)
class ListenerApplication {

  private static final ThreadLocal<String> GROUP = ThreadLocal.withInitial(() -> "nobody's");

  private final Map<String, List<String>> seen = new ConcurrentHashMap<>();
  private final JdbcTemplate sql;

  ListenerApplication(JdbcTemplate sql) {
    this.sql = sql;
  }

  List<String> seen(String who) {
    return seen.computeIfAbsent(who, _ -> new CopyOnWriteArrayList<>());
  }

  @EscrowListener(topic = "fruit, ${second.topic}", group = "cook", sql = "amount > 2")
  void cook(String what) {
    seen("cook").add(what + " in " + GROUP.get());
  }

  /** Fails on one message of a batch. */
  @EscrowListener(
      topic = "eggs",
      group = "basket",
      batch = 20,
      concurrencyString = "${baskets}",
      attemptsString = "${egg.attempts}",
      backOff = "1500ms",
      autoStartup = "${eggs.from.the.start}")
  void eggs(List<Message<String>> eggs) {
    for (Message<String> egg : eggs) {
      sql.update("insert into texts values (?)", egg.getPayload());
    }
    seen("calls").add(Integer.toString(eggs.size()));
    if (eggs.stream().anyMatch(egg -> egg.getPayload().equals("bad"))) {
      seen("bad").add(eggs.get(0).getHeaders().get("attempt") + " of " + eggs.size());
      throw new IllegalStateException("a bad egg");
    }
  }

  @EscrowDeadLetters(of = "basket")
  void thrownAway(String egg) {
    seen("thrown away").add(egg);
  }

  @EscrowListener(topic = "knives", group = "drawer", notRetried = IllegalArgumentException.class)
  void knife(String knife) {
    seen("drawer").add(knife);
    switch (knife) {
      case "rusty" -> throw new IllegalStateException(new IllegalArgumentException(knife));
      case "lost" -> throw new ArithmeticException(knife);
      default -> {}
    }
  }

  @EscrowDeadLetters(of = "drawer")
  void brokenKnife(String knife) {
    seen("broken").add(knife);
  }

  /** Drops the message on which the listener throws an ArithmeticException. */
  @Bean
  static ListenerErrorHandler judge() {
    return delivery ->
        delivery.failure() instanceof ArithmeticException ? NextStep.DONE : delivery.usual();
  }

  @Bean
  static ListenerInterceptor group() {
    return (group, messages, call) -> {
      GROUP.set(group);
      try {
        return call.proceed();
      } finally {
        GROUP.remove();
      }
    };
  }

  /** A broadcast listener, which receives messages in every instance. */
  static class Radio {

    private final List<String> heard = new CopyOnWriteArrayList<>();

    List<String> heard() {
      return heard;
    }

    @EscrowListener(topic = "news", group = "radio", broadcast = true)
    void hear(String news) {
      heard.add(news);
      if (news.equals("noise")) {
        throw new IllegalStateException("nobody understands that");
      }
    }
  }
}
