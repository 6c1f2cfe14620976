package io.escrowmq.spring.boot;

import io.escrowmq.light.internal.payload.LossHandler;
import io.escrowmq.saga.SagaJson;
import io.escrowmq.spring.internal.messages.LossPolicy;
import java.lang.reflect.Type;
import java.util.function.Supplier;
import org.springframework.util.function.SingletonSupplier;

/** The application's JSON library for sagas, with the starter's settings for payloads. */
record ConfiguredSagaJson(SagaJson json, LossPolicy losses) implements SagaJson, LossHandler {

  /** Creates one instance, because the result of checking each class is kept with the instance. */
  static Supplier<SagaJson> lazy(Supplier<SagaJson> json, PayloadConverters payloads) {
    SingletonSupplier<SagaJson> once =
        SingletonSupplier.of(() ->
            new ConfiguredSagaJson(
                payloads.requirePrimitives() ? json.get().requiringPrimitives() : json.get(),
                new LossPolicy(payloads.requireComplete())));
    return once::obtain;
  }

  @Override
  public String write(Object value) throws Exception {
    return json.write(value);
  }

  @Override
  public Object read(String text, Type type) throws Exception {
    return json.read(text, type);
  }

  @Override
  public void onIncompleteWrite(String subject, String problem) {
    losses.onIncompleteWrite(subject, problem);
  }

  @Override
  public void onAbsentPrimitives(String typeName, String problem) {
    losses.onAbsentPrimitives(typeName, problem);
  }
}
