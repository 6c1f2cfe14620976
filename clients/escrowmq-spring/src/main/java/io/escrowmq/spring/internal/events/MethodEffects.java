package io.escrowmq.spring.internal.events;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.invoke.MethodType;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds out from the class files whether a method sends, and whether it does anything else that
 * could be noticed. Follows calls into the application's classes, and from an interface to its
 * beans. Whatever it cannot follow counts as another effect.
 */
final class MethodEffects {
  private static final int MAX_METHODS = 2_000;

  private static final Pattern SENDERS =
      Pattern.compile("io\\.escrowmq\\.spring\\.(EscrowTemplate|OutgoingMessage|Sagas)");

  /** Values and logging. A collection that outlasts the call is found by its field. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "java\\.lang\\.(?!Thread|Runnable|Runtime$|Process|System|reflect).*"
              + "|java\\.util\\.(\\w|\\$)+|java\\.util\\.(function|stream|regex|logging)\\..*"
              + "|java\\.(time|math|text|nio\\.charset)\\..*|kotlin\\..*|org\\.slf4j\\..*"
              + "|org\\.apache\\.(commons\\.)?logging\\..*"
              + "|org\\.springframework\\.(messaging\\.support\\.MessageBuilder|util\\..*)");

  /** Classes that call no sender by themselves. */
  private static final Pattern NOT_FOLLOWED =
      Pattern.compile("(java|javax|jakarta|jdk|org\\.springframework)\\..*");

  /** Annotations of methods that change no behaviour. */
  private static final Pattern INERT =
      Pattern.compile(
          ".*\\.(\\w*EventListener|Reflective|Order|Deprecated|\\w*Null\\w*|Generated)");

  private final ConfigurableListableBeanFactory beans;
  private final Queue<Call> unvisited = new ArrayDeque<>();
  private final Set<Call> seen = new HashSet<>();
  private final Map<Class<?>, ClassModel> models = new HashMap<>();
  private boolean sends;
  private @Nullable String otherEffect;

  private record Call(String owner, String name, String descriptor, boolean virtual) {}

  private MethodEffects(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
  }

  static MethodEffects of(Method method, ConfigurableListableBeanFactory beans) {
    MethodEffects effects = new MethodEffects(beans);
    if (method.getReturnType() != void.class) {
      effects.note("publishes its result");
    }
    effects.follow(
        new Call(
            method.getDeclaringClass().getName(), method.getName(), descriptorOf(method), true));
    while (!effects.unvisited.isEmpty()) {
      effects.visit(effects.unvisited.remove());
    }
    return effects;
  }

  private static String descriptorOf(Method method) {
    return MethodType.methodType(method.getReturnType(), method.getParameterTypes())
        .toMethodDescriptorString();
  }

  boolean sends() {
    return sends;
  }

  /** Returns the first other effect, as the predicate of a sentence. */
  Optional<String> otherEffect() {
    return Optional.ofNullable(otherEffect);
  }

  private void note(String effect) {
    otherEffect = otherEffect == null ? effect : otherEffect;
  }

  private void noteCall(Call call) {
    note("also calls " + call.owner() + "." + call.name());
  }

  private void follow(Call call) {
    if (SENDERS.matcher(call.owner()).matches()) {
      sends |= call.name().matches("send.*|start|cancel");
      if (call.name().matches("sendAsync.*|request.*")
          || (call.owner().endsWith("Sagas") && !call.name().matches("start|cancel"))) {
        noteCall(call);
      }
    } else if (!isHarmless(call)) {
      if (NOT_FOLLOWED.matcher(call.owner()).matches() || seen.size() >= MAX_METHODS) {
        noteCall(call);
      } else if (seen.add(call)) {
        unvisited.add(call);
      }
    }
  }

  private static boolean isHarmless(Call call) {
    return call.owner().startsWith("[")
        || HARMLESS.matcher(call.owner()).matches()
        || (call.owner().equals("java.lang.System") && call.name().matches(".*Time.*|arraycopy"));
  }

  private void visit(Call call) {
    try {
      Class<?> owner = ClassUtils.forName(call.owner(), beans.getBeanClassLoader());
      List<Class<?>> targets = call.virtual() ? beanTypes(owner) : List.of();
      for (Class<?> target : targets.isEmpty() ? List.<Class<?>>of(owner) : targets) {
        if (!targets.isEmpty()) {
          noteAdvice(target, call);
        }
        if (!visitCode(target, call)) {
          noteCall(call);
        }
      }
    } catch (ClassNotFoundException | IOException | LinkageError e) {
      note("calls " + call.owner() + ", which cannot be read: " + e);
    }
  }

  private List<Class<?>> beanTypes(Class<?> type) {
    return Stream.of(beans.getBeanNamesForType(type, true, false))
        .<Class<?>>mapMulti((name, types) -> {
          Class<?> target = AutoProxyUtils.determineTargetClass(beans, name);
          types.accept(target == null ? type : ClassUtils.getUserClass(target));
        })
        .distinct()
        .toList();
  }

  /** A proxy may run the method in another transaction or thread, or change a cache. */
  private void noteAdvice(Class<?> bean, Call call) {
    Stream<String> ofMethod =
        Stream.of(ReflectionUtils.getAllDeclaredMethods(bean))
            .filter(it ->
                it.getName().equals(call.name()) && descriptorOf(it).equals(call.descriptor()))
            .flatMap(MethodEffects::annotationsOf)
            .filter(INERT.asMatchPredicate().negate());
    Stream.concat(
            ofMethod, annotationsOf(bean).filter(it -> it.matches(".*\\.(Transactional|Async)")))
        .findFirst()
        .ifPresent(it -> note("depends on @" + it + " of " + bean.getName() + "." + call.name()));
  }

  private static Stream<String> annotationsOf(AnnotatedElement element) {
    return MergedAnnotations.from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY).stream()
        .map(it -> it.getType().getName());
  }

  /** Returns false if neither the class nor one of its supertypes has code for the call. */
  private boolean visitCode(Class<?> type, Call call) throws IOException, ClassNotFoundException {
    if (NOT_FOLLOWED.matcher(type.getName()).matches()) {
      // The methods of Object, Record, Enum or Throwable.
      return type.getPackageName().equals("java.lang")
          && Stream.of(type.getMethods()).anyMatch(it -> it.getName().equals(call.name()));
    }
    for (MethodModel method : modelOf(type).methods()) {
      if (method.methodName().equalsString(call.name())
          && method.methodType().equalsString(call.descriptor())
          && method.code().isPresent()) {
        for (CodeElement instruction : method.code().get()) {
          visit(instruction);
        }
        return true;
      }
    }
    for (Class<?> parent :
        Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
            .toList()) {
      if (visitCode(parent, call)) {
        return true;
      }
    }
    return false;
  }

  private ClassModel modelOf(Class<?> type) throws IOException {
    ClassModel model = models.get(type);
    if (model == null) {
      byte[] bytes =
          new ClassPathResource(ClassUtils.getClassFileName(type), type).getContentAsByteArray();
      model = ClassFile.of().parse(bytes);
      models.put(type, model);
    }
    return model;
  }

  private void visit(CodeElement instruction) throws ClassNotFoundException {
    switch (instruction) {
      case InvokeInstruction call ->
          follow(
              new Call(
                  nameOf(call.owner().asSymbol()),
                  call.name().stringValue(),
                  call.type().stringValue(),
                  call.opcode() == Opcode.INVOKEVIRTUAL
                      || call.opcode() == Opcode.INVOKEINTERFACE));
      case InvokeDynamicInstruction site -> site.bootstrapArgs().forEach(this::followLambda);
      case FieldInstruction field -> noteSharedState(field);
      default -> {}
    }
  }

  private void followLambda(ConstantDesc argument) {
    // A record's toString and equals have handles of fields.
    if (argument instanceof DirectMethodHandleDesc body
        && body.lookupDescriptor().startsWith("(")) {
      follow(
          new Call(
              nameOf(body.owner()),
              body.methodName(),
              body.lookupDescriptor(),
              body.kind().name().endsWith("VIRTUAL")));
    }
  }

  /**
   * Notes a change of a bean's or a static field, and any use of a container or function in one.
   */
  private void noteSharedState(FieldInstruction field) throws ClassNotFoundException {
    Opcode opcode = field.opcode();
    String owner = nameOf(field.owner().asSymbol());
    boolean changes =
        opcode == Opcode.PUTFIELD
            || opcode == Opcode.PUTSTATIC
            || field
                .type()
                .stringValue()
                .matches("Ljava/util/(?!Locale|UUID|Currency|logging|regex).*");
    if (changes
        && (opcode == Opcode.GETSTATIC
            || opcode == Opcode.PUTSTATIC
            || !beanTypes(ClassUtils.forName(owner, beans.getBeanClassLoader())).isEmpty())) {
      note("also uses the field " + owner + "." + field.name().stringValue());
    }
  }

  private static String nameOf(ClassDesc type) {
    String descriptor = type.descriptorString();
    return type.isArray()
        ? descriptor
        : descriptor.substring(1, descriptor.length() - 1).replace('/', '.');
  }
}
