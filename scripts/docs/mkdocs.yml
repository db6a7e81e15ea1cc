# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# The look of the manual's site. manual.py adds the pages and the menu. The site loads nothing from other hosts.

site_name: renclave
strict: true
use_directory_urls: false
validation:
  nav: {omitted_files: ignore}
  links: {absolute_links: warn, anchors: warn, unrecognized_links: warn}
theme:
  name: material
  font: false
  features: [content.code.copy, navigation.footer, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: black}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: black}
extra_css: [site.css]
plugins: [search]
markdown_extensions:
  - tables
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
