package io.escrowmq.json;

import static io.escrowmq.json.PayloadException.stepOf;

import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty.Access;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.BasicDeserializerFactory;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.CreatorProperty;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.impl.SetterlessProperty;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.VirtualBeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import com.fasterxml.jackson.databind.ser.std.ToEmptyObjectSerializer;
import com.fasterxml.jackson.databind.type.ArrayType;
import com.fasterxml.jackson.databind.util.ClassUtil;
import com.fasterxml.jackson.databind.util.NameTransformer;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.Writer;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Connects the checks to Jackson 2, for Spring Boot 3. It mirrors {@link Jackson3Library}. */
@SuppressWarnings("serial") // the mapper is private, and never serialized
final class Jackson2Library implements JsonLibrary {
  private final ObjectMapper mapper;
  private final Map<Type, ObjectReader> readers = new ConcurrentHashMap<>();
  private final Map<Type, ObjectWriter> writers = new ConcurrentHashMap<>();
  private final AnySetters anySetters = new AnySetters();

  Jackson2Library(Object original) {
    mapper = ((ObjectMapper) original).copy();
    // The latest modifier runs first, so the application's own are added again.
    var factory = (BasicDeserializerFactory) mapper.getDeserializationContext().getFactory();
    List<BeanDeserializerModifier> modifiers = new ArrayList<>();
    factory.getFactoryConfig().deserializerModifiers().forEach(modifiers::add);
    modifiers.add(new Modifier());
    for (BeanDeserializerModifier modifier : modifiers.reversed()) {
      mapper.registerModule(new SimpleModule().setDeserializerModifier(modifier));
    }
    mapper.registerModule(new SimpleModule().addSerializer(Erased.class, new ErasedSerializer()));
    mapper.enable(
        DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES,
        DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
        DeserializationFeature.WRAP_EXCEPTIONS);
  }

  @Override
  public Description describe(Class<?> type) throws IOException {
    SerializerProvider context = mapper.getSerializerProviderInstance();
    var config = context.getConfig();
    JavaType javaType = mapper.constructType(type);
    BeanDescription bean = config.introspect(javaType);
    JsonSerializer<?> serializer = context.findValueSerializer(javaType, null);
    List<Output> outputs = new ArrayList<>();
    serializer
        .properties()
        .forEachRemaining(it -> {
          if (it instanceof BeanPropertyWriter property) {
            outputs.add(outputOf(property, bean, config));
          }
        });
    var ignorals = config.getDefaultPropertyIgnorals(type, bean.getClassInfo());
    Set<String> excluded = new HashSet<>(ignorals == null ? Set.of() : ignorals.getIgnored());
    List<AnnotatedMember> members = new ArrayList<>();
    bean.getClassInfo().fields().forEach(members::add);
    bean.getClassInfo().memberMethods().forEach(members::add);
    members.stream()
        .filter(it -> isExcluded(it, context))
        .forEach(it -> excluded.add(it.getName()));
    var inclusions = config.getDefaultPropertyInclusions(type, bean.getClassInfo());
    TypeSerializer typeIds = context.findTypeSerializer(javaType);
    return new Description(
        serializer instanceof BeanSerializerBase
            ? serializer.handledType() == type && !type.isEnum()
            : serializer instanceof ToEmptyObjectSerializer
                || (PayloadClass.isContainer(type)
                    && serializer.getClass().getName().contains(".jackson.")),
        typeIds == null ? null : Objects.requireNonNullElse(typeIds.getPropertyName(), ""),
        outputs,
        excluded,
        inclusions == null ? null : inclusions.getIncluded());
  }

  private static Output outputOf(
      BeanPropertyWriter property, BeanDescription bean, SerializationConfig config) {
    String name = property.getName();
    Include include =
        bean.findPropertyInclusion(config.getDefaultPropertyInclusion(bean.getBeanClass()))
            .withOverrides(
                config.getAnnotationIntrospector().findPropertyInclusion(property.getMember()))
            .getValueInclusion();
    return new Output(
        name,
        bean.findProperties().stream()
            .filter(it -> it.getName().equals(name))
            .map(it -> it.getInternalName())
            .findFirst()
            .orElse(name),
        contentOf(property.getType()),
        !property.getType().isPrimitive() && property.willSuppressNulls(),
        include == Include.NON_DEFAULT || include == Include.CUSTOM,
        property.isUnwrapping(),
        property instanceof VirtualBeanPropertyWriter ? null : property::get);
  }

  private static boolean isExcluded(AnnotatedMember member, SerializerProvider context) {
    var config = context.getConfig();
    var annotations = config.getAnnotationIntrospector();
    var reference = annotations.findReferenceType(member);
    Access access = annotations.findPropertyAccess(member);
    return annotations.hasIgnoreMarker(member)
        || access == Access.WRITE_ONLY
        || access == Access.READ_ONLY
        || (reference != null && reference.isBackReference())
        || annotations.findInjectableValue(member) != null
        || Boolean.TRUE.equals(config.getConfigOverride(member.getRawType()).getIsIgnoredType())
        || Boolean.TRUE.equals(
            annotations.isIgnorableType(
                config.introspectClassAnnotations(member.getRawType()).getClassInfo()));
  }

  private static Class<?> contentOf(JavaType type) {
    return type.getContentType() == null ? type.getRawClass() : contentOf(type.getContentType());
  }

  @Override
  public @Nullable List<Input> inputs(Class<?> type) throws IOException {
    DeserializationContext context =
        ((DefaultDeserializationContext) mapper.getDeserializationContext())
            .createDummyInstance(mapper.getDeserializationConfig());
    return inputs(context.findNonContextualValueDeserializer(mapper.constructType(type)), context);
  }

  private static @Nullable List<Input> inputs(
      JsonDeserializer<?> reader, DeserializationContext context) {
    BeanDeserializerBase bean = beanOf(reader);
    if (bean == null || bean.getValueInstantiator().canCreateUsingDelegate()) {
      return null;
    }
    List<Input> inputs = new ArrayList<>();
    bean.properties()
        .forEachRemaining(it -> {
          if (it instanceof SetterlessProperty && bean.handledType().isRecord()) {
            return; // Jackson lists a record's getter of a collection, but reads nothing into it
          }
          var aliases =
              it.findAliases(context.getConfig()).stream().map(PropertyName::getSimpleName);
          inputs.add(
              new Input(
                  Stream.concat(Stream.of(it.getName()), aliases).toList(),
                  it.getType().getRawClass(),
                  it instanceof CreatorProperty,
                  bean.isCaseInsensitive(),
                  annotation -> it.getMember() == null ? null : it.getAnnotation(annotation)));
        });
    return inputs;
  }

  private static @Nullable BeanDeserializerBase beanOf(@Nullable JsonDeserializer<?> reader) {
    return reader == null || reader instanceof BeanDeserializerBase
        ? (BeanDeserializerBase) reader
        : beanOf(reader.getDelegatee());
  }

  @Override
  public AnySetters anySetters() {
    return anySetters;
  }

  @Override
  public Type parameterize(Class<?> type, Class<?>... arguments) {
    return mapper.getTypeFactory().constructParametricType(type, arguments);
  }

  @Override
  public void write(Object value, Type type, Closeable out, Consumer<Object> visitor)
      throws IOException {
    ObjectWriter writer =
        writers.computeIfAbsent(type, _ -> mapper.writerFor(mapper.constructType(type)));
    try (JsonGenerator json =
        out instanceof Writer text
            ? writer.createGenerator(text)
            : writer.createGenerator((OutputStream) out)) {
      writer.writeValue(new Generator(json, visitor), value);
    }
  }

  @Override
  public @Nullable Object read(byte[] json, Type type, @Nullable Class<?> view) throws IOException {
    ObjectReader reader =
        readers.computeIfAbsent(type, _ -> mapper.readerFor(mapper.constructType(type)));
    return (view == null ? reader : reader.withView(view)).readValue(json);
  }

  @Override
  public PayloadException explain(Exception failure) {
    StringBuilder path = new StringBuilder();
    if (failure instanceof JsonMappingException e) {
      e.getPath()
          .forEach(it ->
              path.append(stepOf(it.getFrom(), it.getFieldName(), it.getIndex(), anySetters)));
    }
    Class<?> type = failure instanceof MismatchedInputException e ? e.getTargetType() : null;
    if (failure instanceof InvalidDefinitionException e && e.getType() != null) {
      type = e.getType().getRawClass();
    }
    return PayloadException.of(failure, path, type);
  }

  /** Jackson's serializers pass each object and container to one of these methods. */
  private static final class Generator extends JsonGeneratorDelegate {
    private final Consumer<Object> visitor;

    Generator(JsonGenerator json, Consumer<Object> visitor) {
      super(json, false);
      this.visitor = visitor;
    }

    private Object visited(Object value) {
      visitor.accept(value);
      return value;
    }

    @Override
    public void assignCurrentValue(Object value) {
      super.assignCurrentValue(visited(value));
    }

    @Override
    public void writeStartObject(Object value) throws IOException {
      super.writeStartObject(visited(value));
    }

    @Override
    public void writeStartObject(Object value, int size) throws IOException {
      super.writeStartObject(visited(value), size);
    }

    @Override
    public void writeStartArray(Object value) throws IOException {
      super.writeStartArray(visited(value));
    }

    @Override
    public void writeStartArray(Object value, int size) throws IOException {
      super.writeStartArray(visited(value), size);
    }
  }

  private final class ErasedSerializer extends JsonSerializer<Object> {
    @Override
    public void serialize(Object value, JsonGenerator json, SerializerProvider context)
        throws IOException {
      Type erased = PayloadParts.erasedType(value, Jackson2Library.this);
      JavaType type = context.constructType(erased == Object.class ? value.getClass() : erased);
      context.findTypedValueSerializer(type, true, null).serialize(value, json, context);
    }

    @Override
    public void serializeWithType(
        Object value, JsonGenerator json, SerializerProvider context, TypeSerializer ids)
        throws IOException {
      context
          .findContentValueSerializer(value.getClass(), null)
          .serializeWithType(value, json, context, ids);
    }
  }

  private final class Modifier extends BeanDeserializerModifier {
    @Override
    public BeanDeserializerBuilder updateBuilder(
        DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
      if (builder.getAnySetter() != null) {
        Set<String> members = new HashSet<>();
        builder.getProperties().forEachRemaining(it -> members.add(it.getName()));
        anySetters.add(bean.getBeanClass(), members);
      }
      return builder;
    }

    @Override
    public JsonDeserializer<?> modifyDeserializer(
        DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> reader) {
      Class<?> type = bean.getBeanClass();
      if (beanOf(reader) != null) {
        // Jackson passes the enclosing instance only to an unwrapped deserializer.
        return ClassUtil.isNonStaticInnerClass(type) ? reader : new BeanReader(reader, false);
      }
      return ScalarCheck.appliesTo(type, ClassUtil.isJacksonStdImpl(reader))
          ? new ScalarReader(reader)
          : reader;
    }

    @Override
    public JsonDeserializer<?> modifyArrayDeserializer(
        DeserializationConfig config,
        ArrayType type,
        BeanDescription bean,
        JsonDeserializer<?> reader) {
      return ScalarCheck.isArrayOfNumbers(type.getRawClass()) ? new ScalarReader(reader) : reader;
    }
  }

  private static final class ScalarReader extends DelegatingDeserializer {
    private final boolean holdsIntegers = ScalarCheck.holdsIntegers(handledType());

    ScalarReader(JsonDeserializer<?> reader) {
      super(reader);
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> reader) {
      return new ScalarReader(reader);
    }

    @Override
    public @Nullable Object getAbsentValue(DeserializationContext context) {
      return ScalarCheck.zeroOf(handledType());
    }

    @Override
    public Object deserialize(JsonParser json, DeserializationContext context) throws IOException {
      JsonToken token = json.currentToken();
      if (token == JsonToken.START_ARRAY && handledType().isArray()) {
        var copy = context.bufferAsCopyOfValue(json);
        context.readValue(copy.asParserOnFirstToken(), ScalarCheck.boxed(handledType()));
        return super.deserialize(copy.asParserOnFirstToken(), context);
      }
      if (token.isBoolean() || (holdsIntegers && token == JsonToken.VALUE_NUMBER_INT)) {
        return super.deserialize(json, context);
      }
      return ScalarCheck.checked(json.getText(), super.deserialize(json, context));
    }
  }

  private static final class BeanReader extends DelegatingDeserializer {
    private final boolean unwrapped;
    private volatile @Nullable MemberCheck members;

    BeanReader(JsonDeserializer<?> reader, boolean unwrapped) {
      super(reader);
      this.unwrapped = unwrapped;
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> reader) {
      return new BeanReader(reader, unwrapped);
    }

    @Override
    public JsonDeserializer<Object> unwrappingDeserializer(NameTransformer names) {
      return new BeanReader(_delegatee.unwrappingDeserializer(names), true);
    }

    @Override
    public @Nullable Object deserialize(JsonParser json, DeserializationContext context)
        throws IOException {
      if (!ReceivedObject.canStartAt(json.currentTokenId())) {
        return super.deserialize(json, context);
      }
      ReceivedObject object =
          new ReceivedObject(json.currentTokenId(), json.currentName(), unwrapped);
      JsonParser source =
          json instanceof Parser outer && json.isExpectedStartObjectToken()
              ? outer.delegate()
              : json;
      Object value = super.deserialize(new Parser(source, object), context);
      members = object.close(value, handledType(), members, () -> inputs(this, context));
      return value;
    }
  }

  /** Passes every token through {@link #nextToken}. */
  private static final class Parser extends JsonParserDelegate {
    private final ReceivedObject object;

    Parser(JsonParser json, ReceivedObject object) {
      super(json);
      this.object = object;
    }

    @Override
    public JsonToken nextToken() throws IOException {
      int from = delegate.currentTokenId();
      JsonToken token = delegate.nextToken();
      if (object.advance(from, delegate.currentTokenId())) {
        object.names.add(delegate.currentName());
      }
      return token;
    }

    @Override
    public JsonParser skipChildren() throws IOException {
      if (hasToken(JsonToken.START_OBJECT) || hasToken(JsonToken.START_ARRAY)) {
        while (!nextToken().isStructEnd()) {
          skipChildren();
        }
      }
      return this;
    }

    @Override
    public JsonToken nextValue() throws IOException {
      return nextToken() == JsonToken.FIELD_NAME ? nextToken() : currentToken();
    }
  }
}
