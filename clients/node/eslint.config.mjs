// SPDX-License-Identifier: Apache-2.0
import typescript from "typescript-eslint";

export default [
  { ignores: ["build", "src/generated"] },
  ...typescript.configs.recommended,
  ...typescript.configs.recommendedTypeChecked.map((config) => ({ ...config, files: ["src/**/*.ts"] })),
  { files: ["src/**/*.ts"], languageOptions: { parserOptions: { projectService: true } } },
];
