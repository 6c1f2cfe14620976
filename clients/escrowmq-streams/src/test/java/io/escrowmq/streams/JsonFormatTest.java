package io.escrowmq.streams;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonSerialize;

/** A value of a stream is not stored without its state. */
class JsonFormatTest {

  static class Balance {
    private final long cents;

    Balance(long cents) {
      this.cents = cents;
    }

    long cents() {
      return cents;
    }

    public boolean isPositive() {
      return cents > 0;
    }
  }

  @JsonSerialize(using = CentsSerializer.class)
  static final class Serialized extends Balance {
    Serialized(long cents) {
      super(cents);
    }
  }

  static final class CentsSerializer extends ValueSerializer<Balance> {
    @Override
    public void serialize(Balance value, JsonGenerator json, SerializationContext context) {
      json.writeStartObject().writeNumberProperty("amount", value.cents()).writeEndObject();
    }
  }

  @Test
  void aValueWithOnlyAComputedPropertyIsRefused() {
    assertThatThrownBy(() -> Format.json(Balance.class).encode(new Balance(100)))
        .hasMessageContaining("would arrive empty");
    assertThatThrownBy(() -> Format.jsonList(Balance.class).encode(List.of(new Balance(100))))
        .hasMessageContaining("[cents]");
  }

  static final class Account extends Balance {
    public final String owner = "ann";

    Account(long cents) {
      super(cents);
    }
  }

  static final class Booking {
    public long cents;
  }

  @Test
  void theStrictFormatRefusesTheLossOfAField() {
    assertThat(Format.json(Account.class).encode(new Account(100))).asString(UTF_8).contains("ann");
    assertThatThrownBy(() -> Format.strictJson(Account.class).encode(new Account(100)))
        .hasMessageContaining("does not write the fields [cents]");
    assertThatThrownBy(() -> Format.strictJsonList(Account.class).encode(List.of(new Account(100))))
        .hasMessageContaining("does not write the fields [cents]");
  }

  @Test
  void theStrictFormatRequiresThePrimitivesOfAClass() {
    Format<Booking> strict = Format.strictJson(Booking.class);
    byte[] complete = "{\"cents\":100}".getBytes(UTF_8);
    byte[] renamed = "{\"amount\":100}".getBytes(UTF_8);

    assertThat(strict.encode(strict.decode(complete))).isEqualTo(complete);
    assertThat(Format.json(Booking.class).decode(renamed).cents).isZero();
    assertThatThrownBy(() -> strict.decode(renamed)).hasMessageContaining("[cents] are required");
    assertThatThrownBy(() -> Format.strictJsonList(Booking.class).decode("[{}]".getBytes(UTF_8)))
        .hasMessageContaining("are required");
  }

  @Test
  void aClassWithItsOwnSerializerIsAccepted() {
    assertThat(Format.json(Serialized.class).encode(new Serialized(100)))
        .asString(UTF_8)
        .isEqualTo("{\"amount\":100}");
  }
}
