package io.troupe.node.login.certificate;

import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1String;
import org.bouncycastle.asn1.x500.AttributeTypeAndValue;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.OtherName;

/** The field of a certificate that names the user: {@code troupe.login.certificate.name}. */
enum CertificateNameField {
  CN("common name"),
  UPN("user principal name"),
  EMAIL("email address");

  private static final String UPN_OID = "1.3.6.1.4.1.311.20.2.3";

  private final String label;

  CertificateNameField(String label) {
    this.label = label;
  }

  static CertificateNameField parse(String setting) {
    for (CertificateNameField field : values()) {
      if (field.name().equalsIgnoreCase(setting)) {
        return field;
      }
    }
    throw new IllegalArgumentException("troupe.login.certificate.name must be cn, upn or email");
  }

  String label() {
    return label;
  }

  List<String> namesIn(X509Certificate certificate) {
    return switch (this) {
      case CN -> commonNames(certificate);
      case UPN ->
          alternativeNames(certificate, GeneralName.otherName).stream()
              .map(name -> OtherName.getInstance(name))
              .filter(name -> name.getTypeID().getId().equals(UPN_OID))
              .map(name -> text(name.getValue()))
              .filter(CertificateNameField::hasDomain)
              .toList();
      case EMAIL ->
          alternativeNames(certificate, GeneralName.rfc822Name).stream()
              .map(CertificateNameField::text)
              .filter(CertificateNameField::hasDomain)
              .toList();
    };
  }

  /**
   * Skips Active Directory's container in CN=alice,CN=Users,DC=example. Any other second common
   * name is ambiguous, because the CA may have verified only one of them.
   */
  private static List<String> commonNames(X509Certificate certificate) {
    X500Name subject = X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
    List<AttributeTypeAndValue> parts =
        Arrays.stream(subject.getRDNs())
            .flatMap(rdn -> Arrays.stream(rdn.getTypesAndValues()))
            .toList();
    List<String> names = new ArrayList<>();
    boolean followsDomain = false; // the encoding starts at the root
    for (AttributeTypeAndValue part : parts) {
      String value = text(part.getValue());
      if (part.getType().equals(BCStyle.CN) && !(followsDomain && value.equals("Users"))) {
        names.add(value);
      }
      followsDomain = part.getType().equals(BCStyle.DC);
    }
    return names;
  }

  private static List<ASN1Encodable> alternativeNames(X509Certificate certificate, int tag) {
    byte[] extension = certificate.getExtensionValue(Extension.subjectAlternativeName.getId());
    if (extension == null) {
      return List.of();
    }
    byte[] encoded = ASN1OctetString.getInstance(extension).getOctets();
    return Arrays.stream(GeneralNames.getInstance(encoded).getNames())
        .filter(name -> name.getTagNo() == tag)
        .map(GeneralName::getName)
        .toList();
  }

  /** A name without a domain would bypass {@code troupe.login.domain}. */
  private static boolean hasDomain(String name) {
    return name.contains("@");
  }

  private static String text(ASN1Encodable value) {
    return value instanceof ASN1String string ? string.getString() : "";
  }
}
