package io.escrowmq.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.Nulls;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.messaging.converter.MessageConversionException;

/** The verification of payloads accepts the conversions that an application has asked for. */
class CustomPayloadsTest {

  enum Channel {
    WEB;

    @JsonCreator
    static Channel of(String name) {
      return name.equals("WEB") ? WEB : null;
    }
  }

  record Line(int number, String note) {
    Line {
      number = Math.abs(number);
      note = "n/a".equals(note) ? null : note;
    }
  }

  record Order(List<Line> lines, Set<Line> extras) {
    Order {
      lines = lines.stream().sorted(Comparator.comparingInt(Line::number)).toList();
    }
  }

  record Aliases(@JsonAlias("ccy") String currency, @JsonAlias("when") Date at, String note) {
    Aliases {
      currency = currency == null ? null : currency.toUpperCase(Locale.ROOT);
    }
  }

  record Masked(@JsonProperty("pan") String card, @JsonProperty("fx") BigDecimal rate) {
    @Override
    public String card() {
      return null;
    }

    @Override
    public BigDecimal rate() {
      return rate.setScale(2, RoundingMode.HALF_UP);
    }
  }

  @JsonIgnoreProperties("trace")
  record Ignoring(String note, @JsonIgnore String secret) {}

  record Sparse(Line line, Date at, UUID id, Channel channel, Map<String, String> labels) {}

  record Measured(Float value, Map<Integer, Double> byHour) {}

  static final class Price {
    private long amount;
    private String cachedText;

    @JsonSetter(nulls = Nulls.SKIP)
    public boolean gross;

    public void setAmount(BigDecimal euros) {
      amount = euros.movePointRight(2).longValue();
    }

    @Override
    public String toString() {
      cachedText = cachedText == null ? amount + " cents" : cachedText;
      return cachedText;
    }
  }

  static final class Stock {
    private int count = 1;
    public int capacity;

    public void setPieces(int pieces) {
      count = pieces;
    }

    @Override
    public String toString() {
      return count + " of " + capacity;
    }
  }

  private static final PayloadFixture FIXTURE = new PayloadFixture();

  static Stream<Arguments> accepted() {
    return Stream.of(
        arguments("{'number':1,'note':'n/a'}", Line.class, "note=null"),
        arguments("{'number':'-1'}", Line.class, "number=1"),
        arguments("{'lines':[{'number':2,'note':'x'},{'number':1}]}", Order.class, "2, note=x"),
        arguments("{'lines':[],'extras':[{'number':2},{'number':2}]}", Order.class, "number=2"),
        arguments("{'ccy':'eur'}", Aliases.class, "currency=EUR"),
        arguments("{'when':'2026-06-01T10:00:00+02:00'}", Aliases.class, "2026"),
        arguments("{'pan':'4111','fx':1.00}", Masked.class, "card=4111"),
        arguments("{'fx':1.0849}", Masked.class, "rate=1.0849"),
        arguments("{'number':1,'from':'ann'}", Line.class, "note=null"),
        arguments("{'_number':2.5,'number':1}", Line.class, "number=1"),
        arguments("{'_id':'7','time':1780000000000,'item':{'a':1}}", Sparse.class, "id=null"),
        arguments("{'pieces':1,'capacity':0,'rate':1.08,'share':0.5}", Stock.class, "1 of 0"),
        arguments("{'trace':'t'}", Ignoring.class, "note=null"),
        arguments("{'secret':'s'}", Ignoring.class, "secret=null"),
        arguments("{'source':'shop','version':2}", Sparse.class, "line=null"),
        arguments("{'channel':'APP'}", Sparse.class, "channel=null"),
        arguments("{'value':151.20929999999998}", Measured.class, "151.2093"),
        arguments("{'value':151.2092955}", Measured.class, "151.2092"),
        arguments("{'byHour':{'1':0.10000000000000001}}", Measured.class, "1=0.1"),
        arguments("{'amount':19.90}", Price.class, "1990 cents"),
        arguments("{'amount':1,'source':'shop'}", Price.class, "100 cents"),
        arguments("{'amount':1,'gross':null}", Price.class, "100 cents"));
  }

  @ParameterizedTest
  @MethodSource("accepted")
  void theApplicationsConversionIsAccepted(String json, Class<?> type, String expected) {
    assertThat(FIXTURE.read(FIXTURE.json(json), type)).asString().contains(expected);
  }

  static Stream<Arguments> refused() {
    return Stream.of(
        arguments("{'number':-19.90}", Line.class),
        arguments("{'lines':[],'extras':[{'number':25},{'number':2.5}]}", Order.class),
        arguments("{'card':'4111','fx':1}", Masked.class),
        arguments("{'capacity':3,'pieces':2.5}", Stock.class),
        arguments("{'capacity':3,'pieces':0.5}", Stock.class),
        arguments("{'value':1234567.89}", Measured.class));
  }

  @ParameterizedTest
  @MethodSource("refused")
  void aLossIsStillRefused(String json, Class<?> type) {
    assertThatThrownBy(() -> FIXTURE.read(FIXTURE.json(json), type))
        .isInstanceOf(MessageConversionException.class)
        .hasMessageContaining("is not a valid");
  }

  @Test
  void aBufferThatAReleaseHasSentAsJsonKeepsItsBytes() {
    String stored = "\"AQID\"";
    ByteBuffer lookalike = ByteBuffer.wrap(stored.getBytes(UTF_8));

    assertThat(FIXTURE.read(FIXTURE.sent(stored), ByteBuffer.class))
        .isEqualTo(ByteBuffer.wrap(new byte[] {1, 2, 3}));
    assertThat(FIXTURE.read(FIXTURE.sent(lookalike), ByteBuffer.class)).isEqualTo(lookalike);
  }

  static class Account {
    @JsonAlias("amount")
    public long cents = -1;

    public Long limit;
    private boolean isOpen;

    public boolean isOpen() {
      return isOpen;
    }

    public void setOpen(boolean open) {
      isOpen = open;
    }

    public boolean isEmpty() {
      return cents == 0;
    }
  }

  static final class Branch {
    public List<Account> list;
    public Set<Account> set;
    public Account[] array;
    public Map<Integer, Account> map;
  }

  static final class Flat {
    @JsonUnwrapped public Account account;
  }

  @JsonInclude(JsonInclude.Include.NON_DEFAULT)
  static final class Terse {
    public long feeCents;
  }

  static final class Created {
    private final long cents;

    @JsonCreator
    Created(@JsonProperty("amount") long amount) {
      cents = amount;
    }

    public long getCents() {
      return cents;
    }
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME, include = JsonTypeInfo.As.WRAPPER_OBJECT)
  static final class Enveloped {
    public long cents;
  }

  /** The type, its JSON with a placeholder, a complete replacement, and an incomplete one. */
  static Stream<Arguments> primitives() {
    String account = "{'cents':0,'open':false}";
    String renamed = "{'sum':{'cents':5},'open':true}";
    return Stream.of(
        arguments(Line.class, "{?}", "'number':0,'via':'web'", "'no':1"),
        arguments(Order.class, "{'lines':[{'number':2},{?}]}", "'number':0", ""),
        arguments(Account.class, "?", account, renamed),
        arguments(Account.class, "{'amount':0,?}", "'open':false", "'empty':false"),
        arguments(Branch.class, "{'list':[?]}", account, renamed),
        arguments(Branch.class, "{'set':[{'cents':7,'open':true},?]}", account, renamed),
        arguments(Branch.class, "{'array':[null,?]}", account, renamed),
        arguments(Branch.class, "{'map':{'1':?}}", account, renamed),
        arguments(Enveloped.class, "{'Enveloped':{?}}", "'cents':0", ""),
        arguments(Flat.class, "{'cents':1?}", ",'open':false", ""),
        arguments(Terse.class, "{?:5}", "'feeCents'", "'fee_cents'"),
        arguments(Price.class, "{?:0.00}", "'amount'", "'euros'"),
        arguments(Created.class, "{?:0}", "'amount'", "'sum'"));
  }

  @ParameterizedTest
  @MethodSource("primitives")
  void allPrimitivesAreRequired(Class<?> type, String json, String complete, String incomplete) {
    assertThat(read(json.replace("?", complete), type)).isInstanceOf(type);
    assertThatThrownBy(() -> read(json.replace("?", incomplete), type))
        .isInstanceOf(MessageConversionException.class)
        .hasMessageFindingMatch("are required");
  }

  private static Object read(String json, Class<?> type) {
    return FIXTURE.read(FIXTURE.json(json), type);
  }
}
