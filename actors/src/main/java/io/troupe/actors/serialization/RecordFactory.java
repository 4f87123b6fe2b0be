package io.troupe.actors.serialization;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import org.agrona.UnsafeApi;

/**
 * Calls the canonical constructor of one record class. Do not implement it: the build of the node's
 * jar adds it to every record. Elsewhere a method handle does the work, for which the JVM has to
 * generate and compile several classes.
 */
public interface RecordFactory {
  /** Creates a record from its components, of which the primitive ones are boxed. */
  Object newRecord(Object[] components) throws Throwable;

  /**
   * Returns the factory of a record class.
   *
   * @throws SerializationException if its constructor is inaccessible
   */
  static RecordFactory of(Class<?> type) {
    if (RecordFactory.class.isAssignableFrom(type)) {
      return (RecordFactory) UnsafeApi.allocateInstance(type); // the added method reads no field
    }
    MethodHandle constructor = canonicalConstructor(type);
    return components -> (Object) constructor.invokeExact(components);
  }

  private static MethodHandle canonicalConstructor(Class<?> type) {
    Class<?>[] parameters =
        Arrays.stream(type.getRecordComponents())
            .map(RecordComponent::getType)
            .toArray(Class<?>[]::new);
    try {
      return MethodHandles.privateLookupIn(type, MethodHandles.lookup())
          .unreflectConstructor(type.getDeclaredConstructor(parameters))
          .asSpreader(Object[].class, parameters.length)
          .asType(MethodType.methodType(Object.class, Object[].class));
    } catch (ReflectiveOperationException e) {
      throw new SerializationException("cannot access the constructor of " + type.getName(), e);
    }
  }
}
