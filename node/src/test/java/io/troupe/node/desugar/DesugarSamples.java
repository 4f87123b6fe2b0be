package io.troupe.node.desugar;

import io.troupe.actors.serialization.RecordFactory;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Computes values with each form of lambda, record method, record factory and pattern switch. */
public final class DesugarSamples implements Supplier<List<Object>> {
  private record Mixed(
      boolean z, byte b, char c, short s, int i, long j, float f, double d, @Nullable Object o) {}

  private record Empty() {}

  private record Checked(String name) implements Serializable {
    Checked {
      if (name.isEmpty()) {
        throw new IllegalArgumentException("no name");
      }
    }
  }

  private interface Text {
    String get();
  }

  /** A lambda of this type needs a bridge method. */
  private interface SerializableText extends Text, Supplier<String>, Serializable {}

  private interface Shape {
    private String secret() {
      return "secret";
    }

    default Supplier<String> revealed(Object kind) {
      return switch (kind) {
        case String text -> () -> text + secret();
        default -> this::secret;
      };
    }
  }

  private final List<Object> results = new ArrayList<>();

  @Override
  public List<Object> get() {
    lambdas(7L, 0.5);
    conversions();
    records();
    for (Object value : new Object[] {null, "", "text", 3, 30, new int[0], List.of()}) {
      results.add(describe(value));
    }
    return results;
  }

  private static long twice(long value) {
    return 2 * value;
  }

  private void lambdas(long wide, double fraction) {
    DoubleSupplier captures = () -> wide + fraction + results.size();
    Function<String, StringBuilder> constructs = StringBuilder::new;
    IntFunction<long[]> allocates = long[]::new;
    BiFunction<List<String>, Integer, String> unbound = List::get;
    Consumer<Object> discards = results::add;
    SerializableText bridged = () -> "bridged " + wide;
    results.add(((Text) bridged).get() + ((Supplier<?>) bridged).get());
    discards.accept(captures.getAsDouble());
    results.add(constructs.apply("built").toString());
    results.add(allocates.apply(3).length);
    results.add(unbound.apply(List.of("a", "b"), 1));
    results.add(new Shape() {}.revealed("a ").get());
    results.add(new Shape() {}.revealed(1).get());
  }

  private void conversions() {
    IntToLongFunction widens = DesugarSamples::twice;
    ToLongFunction<Integer> unboxesAndWidens = DesugarSamples::twice;
    ToLongFunction<Character> unboxesAChar = DesugarSamples::twice;
    LongFunction<Object> boxes = DesugarSamples::twice;
    ToIntFunction<List<Short>> unboxesAGenericResult = List::getFirst;
    Predicate<List<Boolean>> unboxesABoolean = List::getFirst;
    results.add(widens.applyAsLong(Integer.MAX_VALUE));
    results.add(unboxesAndWidens.applyAsLong(-4));
    results.add(unboxesAChar.applyAsLong('a'));
    results.add(boxes.apply(5));
    results.add(unboxesAGenericResult.applyAsInt(List.of((short) -6)));
    results.add(unboxesABoolean.test(List.of(true)));
  }

  private void records() {
    List<Object> all = new ArrayList<>(List.of(new Empty(), new Empty(), "other"));
    for (int changed = -2; changed < 10; changed++) {
      all.add(
          new Mixed(
              changed == 0,
              (byte) (changed == 1 ? -1 : 1),
              changed == 2 ? 'a' : 'b',
              (short) (changed == 3 ? -1 : 1),
              changed == 4 ? -1 : 1,
              changed == 5 ? Long.MIN_VALUE : 0,
              changed == 6 ? -0f : 0f,
              changed == 7 ? 1 : Double.NaN,
              changed == 8 ? null : new ArrayList<>(List.of(changed == 9))));
    }
    for (Object one : all) {
      results.add(one.hashCode());
      results.add(all.stream().map(one::equals).toList());
    }
    results.add(new Checked("name").toString());
    created(Empty.class);
    created(Mixed.class, true, (byte) -1, 'c', (short) -2, -3, Long.MIN_VALUE, 0.5f, -0d, "text");
    created(Checked.class, "name");
    created(Checked.class, "");
    created(Checked.class, 1);
  }

  private void created(Class<?> type, Object... components) {
    try {
      results.add(RecordFactory.of(type).newRecord(components).toString());
    } catch (Throwable refusal) {
      results.add(refusal.getClass());
    }
  }

  private static String describe(@Nullable Object value) {
    return switch (value) {
      case null -> "null";
      case String text when text.isEmpty() -> "empty";
      case Integer number when number > 10 -> "large";
      case CharSequence text -> "text";
      case Number number -> "number";
      case int[] array -> "array";
      default -> "other";
    };
  }
}
