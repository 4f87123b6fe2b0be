package io.troupe.node.runtime;

import java.lang.foreign.Arena;
import java.lang.foreign.SymbolLookup;
import java.util.Optional;
import org.agrona.UnsafeApi;

/**
 * A flag of type {@code intx} in the running JVM. The JDK has no API to change a compiler flag, so
 * this class finds it through the tables that HotSpot exports for debuggers ({@code
 * vmStructs.cpp}). Use it only for flags that the JVM reads on every use.
 */
final class HotSpotFlag {
  /** Another release may use a flag differently, so it must be checked against its source first. */
  private static final int CHECKED_RELEASE = 25;

  private static final String FLAG_TYPE = "JVMFlag";

  private final long address;

  private HotSpotFlag(long address) {
    this.address = address;
  }

  /** Returns the flag; empty in an unknown JVM, or if it has no such flag. */
  @SuppressWarnings("restricted")
  static Optional<HotSpotFlag> find(String name) {
    if (Runtime.version().feature() != CHECKED_RELEASE) {
      return Optional.empty();
    }
    try {
      return find(SymbolLookup.libraryLookup("libjvm.so", Arena.global()), name);
    } catch (IllegalArgumentException notHotSpot) {
      return Optional.empty();
    }
  }

  private static Optional<HotSpotFlag> find(SymbolLookup jvm, String name) {
    long first = UnsafeApi.getLong(field(jvm, "flags", "Address"));
    long count = UnsafeApi.getLong(field(jvm, "numFlags", "Address"));
    long nameOffset = field(jvm, "_name", "Offset");
    long valueOffset = field(jvm, "_addr", "Offset");
    long flagBytes = flagBytes(jvm);
    for (long flag = first; flag < first + count * flagBytes; flag += flagBytes) {
      if (pointsTo(flag + nameOffset, name)) {
        return Optional.of(new HotSpotFlag(UnsafeApi.getLong(flag + valueOffset)));
      }
    }
    return Optional.empty();
  }

  long get() {
    return UnsafeApi.getLongVolatile(null, address);
  }

  void set(long value) {
    UnsafeApi.putLongVolatile(null, address, value);
  }

  /** Returns the address of a static field of the flags' type, or the offset of another. */
  private static long field(SymbolLookup jvm, String name, String column) {
    long typeName = variable(jvm, "gHotSpotVMStructEntryTypeNameOffset");
    long fieldName = variable(jvm, "gHotSpotVMStructEntryFieldNameOffset");
    long stride = variable(jvm, "gHotSpotVMStructEntryArrayStride");
    long first = variable(jvm, "gHotSpotVMStructs");
    for (long row = first; UnsafeApi.getLong(row + typeName) != 0; row += stride) {
      if (pointsTo(row + typeName, FLAG_TYPE) && pointsTo(row + fieldName, name)) {
        return UnsafeApi.getLong(row + variable(jvm, "gHotSpotVMStructEntry" + column + "Offset"));
      }
    }
    throw new IllegalArgumentException("the JVM does not export " + name);
  }

  private static long flagBytes(SymbolLookup jvm) {
    long typeName = variable(jvm, "gHotSpotVMTypeEntryTypeNameOffset");
    long stride = variable(jvm, "gHotSpotVMTypeEntryArrayStride");
    long first = variable(jvm, "gHotSpotVMTypes");
    for (long row = first; UnsafeApi.getLong(row + typeName) != 0; row += stride) {
      if (pointsTo(row + typeName, FLAG_TYPE)) {
        return UnsafeApi.getLong(row + variable(jvm, "gHotSpotVMTypeEntrySizeOffset"));
      }
    }
    throw new IllegalArgumentException("the JVM does not export " + FLAG_TYPE);
  }

  private static long variable(SymbolLookup jvm, String name) {
    return UnsafeApi.getLong(
        jvm.find(name)
            .orElseThrow(() -> new IllegalArgumentException("the JVM does not export " + name))
            .address());
  }

  /** Whether the pointer at the address refers to a C string with that ASCII text. */
  private static boolean pointsTo(long pointer, String text) {
    long string = UnsafeApi.getLong(pointer);
    if (string == 0) {
      return false;
    }
    for (int i = 0; i < text.length(); i++) {
      if (UnsafeApi.getByte(string + i) != text.charAt(i)) {
        return false;
      }
    }
    return UnsafeApi.getByte(string + text.length()) == 0;
  }
}
