title: "an expired certificate in ready pods is trouble"
given:
  configuration: { voters: a b c }
  slots:
    - { says: member a, problems: [ the TLS certificate for clients expired at 2027-01-04 ] }
    - { says: member b }
    - { says: member c, problems: [ the TLS certificate for clients expired at 2027-01-04 ] }
steps: []
conditions:
  Degraded: "True CertificateProblem: in slots 0, 2, the TLS certificate for clients expired at 2027-01-04"
---
title: "a certificate that ends soon and new files that are refused are notices"
given:
  configuration: { voters: a }
  slots:
    - says: member a
      problems:
        - the TLS certificate for clients expires at 2027-01-04
        - "the new TLS certificate for clients is not used: it expired at 2026-01-04"
steps: []
conditions:
  Degraded: "False CertificateProblem: every member is alive and has caught up; in slot 0, the TLS certificate for clients expires at 2027-01-04; in slot 0, the new TLS certificate for clients is not used: it expired at 2026-01-04"
