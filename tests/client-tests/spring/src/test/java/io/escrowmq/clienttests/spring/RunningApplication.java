package io.escrowmq.clienttests.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.clienttests.spring.Application.Heard;
import io.escrowmq.server.process.ServerProcess;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.rocketmq.spring.core.RocketMQTemplate;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** A server, and {@link Application} with its address and topics of its own. */
record RunningApplication(ServerProcess server, ConfigurableApplicationContext context, String run)
    implements AutoCloseable {
  private static final List<String> TOPICS =
      List.of("orders", "tagged", "filtered", "told", "ordered", "flaky", "asked", "pulled");

  static RunningApplication start() {
    String run = UUID.randomUUID().toString().substring(0, 8);
    ServerProcess server =
        ServerProcess.start(
            ServerProcess.newFolder("spring"),
            "--escrowmq.transactions.check-first=2s",
            "--escrowmq.transactions.check-interval=3s");
    Map<String, Object> properties = new HashMap<>();
    properties.put("spring.main.banner-mode", "off");
    properties.put("spring.main.register-shutdown-hook", "false");
    properties.put("rocketmq.name-server", server.nameServer());
    properties.put("rocketmq.producer.group", "producers-" + run);
    properties.put("rocketmq.producer.send-message-timeout", 20_000);
    properties.put("rocketmq.pull-consumer.group", "pull-" + run);
    properties.put("rocketmq.pull-consumer.topic", "pulled-" + run);
    // A consumer that does not find its topic looks for it again after 30 s.
    for (String name : TOPICS) {
      String topic = name + "-" + run;
      properties.put("test." + name, topic);
      assertThat(server.request("POST", "/api/v1/topics", "{\"name\":\"" + topic + "\"}"))
          .contains(topic);
    }
    try {
      var context = new SpringApplicationBuilder(Application.class).properties(properties).run();
      return new RunningApplication(server, context, run);
    } catch (RuntimeException e) {
      server.stop();
      throw e;
    }
  }

  RocketMQTemplate template() {
    return context.getBean(RocketMQTemplate.class);
  }

  String topic(String name) {
    return name + "-" + run;
  }

  List<Object> heard(String listener) {
    return context.getBean(Heard.class).of(listener);
  }

  @Override
  public void close() {
    // Close in the background, because each client waits three seconds for one of its threads.
    Thread.ofVirtual().start(context::close);
    server.stop();
  }
}
