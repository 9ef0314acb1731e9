# SPDX-License-Identifier: Apache-2.0
# The manual as a site, for dist/site/build. hooks.py takes the navigation from docs/README.md.
site_name: Taffrail
docs_dir: ../../docs
site_dir: ../target/site
use_directory_urls: false # so that the pages also open without a web server
strict: true
hooks:
  - hooks.py
not_in_nav: /source/
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
theme:
  name: material
  font: false # no requests to other hosts
  features:
    - content.code.copy
    - navigation.footer
    - search.highlight
plugins:
  - search
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
