package io.escrowmq.streams;

import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;

/**
 * Makes every Jackson 3 refuse an absent primitive of a record, as it refuses a null. Jackson 3.3
 * would read the member as 0.
 */
final class AbsentPrimitiveModifier extends ValueDeserializerModifier {
  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription.Supplier type, ValueDeserializer<?> standard) {
    return type.getBeanClass().isPrimitive() ? new AbsentAsNull(standard) : standard;
  }

  private static final class AbsentAsNull extends DelegatingDeserializer {
    AbsentAsNull(ValueDeserializer<?> standard) {
      super(standard);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> standard) {
      return new AbsentAsNull(standard);
    }

    @Override
    public Object getAbsentValue(DeserializationContext context) {
      return getNullValue(context);
    }
  }
}
