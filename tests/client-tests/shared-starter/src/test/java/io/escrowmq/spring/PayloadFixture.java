package io.escrowmq.spring;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.spring.internal.listening.ListenerMethodBinder;
import io.escrowmq.spring.internal.messages.MessageArguments;
import io.escrowmq.spring.internal.messages.PayloadConverter;
import io.escrowmq.spring.internal.messages.PayloadType;
import io.escrowmq.spring.internal.messages.ReceivedMessage;
import io.escrowmq.spring.internal.messages.SentPayload;
import io.escrowmq.spring.setup.EscrowBeans;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Delivers payloads to methods without a server, with the Jackson of the Spring version in use. */
public final class PayloadFixture {

  /** Has the name of a payload class in another package. */
  public interface Payment {
    record Completed(long cents) {}
  }

  final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
  final PayloadConverter converter;
  final EscrowTemplate template;
  public final ListenerMethodBinder binder;

  public PayloadFixture(MessageConverter... own) {
    String prefix = "org.springframework.messaging.converter.";
    String jackson3 = prefix + "JacksonJsonMessageConverter";
    Class<?> json =
        ClassUtils.resolveClassName(
            ClassUtils.isPresent(jackson3, null)
                ? jackson3
                : prefix + "MappingJackson2MessageConverter",
            null);
    converter =
        PayloadConverter.of(List.of(own), BeanUtils.instantiateClass(json, MessageConverter.class));
    template =
        EscrowBeans.template(
            EscrowBeans.outbox(
                ServerAddress.of("127.0.0.1:1"),
                OutboxSettings.defaults("fixture", TransactionMode.OUTBOX, false),
                Optional.empty()),
            converter);
    binder = new ListenerMethodBinder(beans, converter.methodFactory(), () -> converter);
  }

  /** Returns the message that a listener receives after a send of the payload. */
  public IncomingMessage sent(Object payload, String... headers) {
    SentPayload sent = SentPayload.of(payload, null, converter);
    Map<String, String> all = new HashMap<>(sent.headers().properties());
    for (int i = 0; i < headers.length; i += 2) {
      all.put(headers[i], headers[i + 1]);
    }
    Outgoing message = Outgoing.to("transfers", sent.body().array());
    for (Map.Entry<String, String> header : all.entrySet()) {
      message = Wire.with(message, header.getKey(), header.getValue());
    }
    return new ReceivedMessage(Received.of(message, 1));
  }

  /** Returns a message with JSON, in which single quotes stand for double quotes. */
  public IncomingMessage json(String text, String... headers) {
    return sent(text.replace('\'', '"'), headers);
  }

  /** Returns the JSON as a tree of the Jackson version in use. */
  public Object tree(String text) {
    String jackson3 = "tools.jackson.databind.JsonNode";
    String name =
        ClassUtils.isPresent(jackson3, null) ? jackson3 : "com.fasterxml.jackson.databind.JsonNode";
    return read(json(text), ClassUtils.resolveClassName(name, null));
  }

  /** Calls a method, which is a batch listener if its name starts with "batch". */
  Object call(Object bean, String name, IncomingMessage message) throws Exception {
    return binder.bind(bean, method(bean, name), name.startsWith("batch")).call(List.of(message));
  }

  Object read(IncomingMessage message, Type type) {
    return converter.read(MessageArguments.withHeaders(message), PayloadType.of(type));
  }

  static Method method(Object bean, String name) {
    return ReflectionUtils.findMethod(bean.getClass(), name, (Class<?>[]) null);
  }
}
