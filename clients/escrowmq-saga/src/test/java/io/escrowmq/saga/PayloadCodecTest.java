package io.escrowmq.saga;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.lang.reflect.Type;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/** A saga's value is written with its state and its types. */
class PayloadCodecTest {

  static final class Transfer {
    private final long cents;

    Transfer(long cents) {
      this.cents = cents;
    }

    long cents() {
      return cents;
    }
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, defaultImpl = Credit.class)
  @JsonSubTypes({@JsonSubTypes.Type(Debit.class), @JsonSubTypes.Type(Credit.class)})
  sealed interface Entry {}

  record Debit(long cents) implements Entry {}

  record Credit(long cents) implements Entry {}

  @Test
  void aValueThatWouldArriveEmptyIsRefused() {
    assertThatThrownBy(() -> Jackson.PAYLOADS.write("the input", new Transfer(100)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("does not write the fields [cents]");
  }

  record Payment(String to, long cents) {}

  @Test
  void aRenamedMemberIsRefused() {
    assertThatThrownBy(() ->
            Jackson.PAYLOADS.read("the command", "{\"payee\":\"bob\",\"cents\":1}", Payment.class))
        .hasMessageContainingAll("[to] are required", "[payee]")
        .hasMessageNotContaining("bob");
  }

  @Test
  void aLenientConversionOfTheApplicationIsRefused() {
    JsonMapper mapper = new JsonMapper();
    SagaJson lenient =
        new SagaJson() {
          @Override
          public String write(Object value) {
            return mapper.writeValueAsString(value);
          }

          @Override
          public Object read(String json, Type type) {
            return mapper.readValue(json, mapper.constructType(type));
          }
        };

    assertThatThrownBy(() -> new PayloadCodec(lenient)).hasMessageContaining("SagaJson.of(mapper)");
  }

  @Test
  void theElementsOfAListKeepTheirTypes() {
    List<Entry> entries = List.of(new Debit(100), new Credit(100));
    String json = Jackson.PAYLOADS.write("the input", entries);

    assertThat(
            Jackson.PAYLOADS.read("the input", json, new TypeReference<List<Entry>>() {}.getType()))
        .isEqualTo(entries);
  }
}
